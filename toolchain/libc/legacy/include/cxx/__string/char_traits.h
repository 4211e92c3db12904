// Adds the primary template of `char_traits`, which libstdc++ has and libc++ 19 removed. Types such
// as `basic_string<unsigned char>` need it.
#pragma once
#include_next <__string/char_traits.h>

#if _LIBCPP_VERSION >= 190000
_LIBCPP_BEGIN_NAMESPACE_STD

template <class _Char> struct char_traits {
    typedef _Char char_type;
    typedef unsigned long int_type;
    typedef streamoff off_type;
    typedef streampos pos_type;
    typedef mbstate_t state_type;

    static _LIBCPP_CONSTEXPR_SINCE_CXX14 void assign(_Char &__to, const _Char &__c) { __to = __c; }
    static _LIBCPP_CONSTEXPR bool eq(const _Char &__a, const _Char &__b) { return __a == __b; }
    static _LIBCPP_CONSTEXPR bool lt(const _Char &__a, const _Char &__b) { return __a < __b; }

    static _LIBCPP_CONSTEXPR_SINCE_CXX14 int compare(const _Char *__a, const _Char *__b,
                                                     size_t __n) {
        for (size_t __i = 0; __i < __n; __i++) {
            if (lt(__a[__i], __b[__i])) return -1;
            if (lt(__b[__i], __a[__i])) return 1;
        }
        return 0;
    }
    static _LIBCPP_CONSTEXPR_SINCE_CXX14 size_t length(const _Char *__s) {
        size_t __n = 0;
        while (!eq(__s[__n], _Char())) __n++;
        return __n;
    }
    static _LIBCPP_CONSTEXPR_SINCE_CXX14 const _Char *find(const _Char *__s, size_t __n,
                                                           const _Char &__c) {
        for (size_t __i = 0; __i < __n; __i++) {
            if (eq(__s[__i], __c)) return __s + __i;
        }
        return 0;
    }
    static _Char *move(_Char *__to, const _Char *__from, size_t __n) {
        return static_cast<_Char *>(__builtin_memmove(__to, __from, __n * sizeof(_Char)));
    }
    static _Char *copy(_Char *__to, const _Char *__from, size_t __n) {
        return move(__to, __from, __n);
    }
    static _Char *assign(_Char *__to, size_t __n, _Char __c) {
        for (size_t __i = 0; __i < __n; __i++) __to[__i] = __c;
        return __to;
    }

    static _LIBCPP_CONSTEXPR _Char to_char_type(int_type __i) { return _Char(__i); }
    static _LIBCPP_CONSTEXPR int_type to_int_type(_Char __c) { return int_type(__c); }
    static _LIBCPP_CONSTEXPR bool eq_int_type(int_type __a, int_type __b) { return __a == __b; }
    static _LIBCPP_CONSTEXPR int_type eof() { return int_type(-1); }
    static _LIBCPP_CONSTEXPR int_type not_eof(int_type __i) { return __i == eof() ? 0 : __i; }
};

_LIBCPP_END_NAMESPACE_STD
#endif
