// The list of actions that a `std::thread` runs when it ends.
#pragma once
#include <thread>

_LIBCPP_BEGIN_NAMESPACE_STD

// libc++'s headers only declare this class.
class __thread_struct_imp {
public:
    __thread_struct_imp *next = nullptr;

    virtual ~__thread_struct_imp() = default;
    virtual void run() = 0;

    template <class Function> static void push(__thread_struct_imp *&list, Function function) {
        struct action : __thread_struct_imp {
            Function function;
            explicit action(Function function) : function(function) {}
            void run() override { function(); }
        };
        auto *added = new action(function);
        added->next = list;
        list = added;
    }
};

_LIBCPP_END_NAMESPACE_STD
