/* Runs a test of glibc in this process. The suite's own driver forks. */
#include <support/check.h>
#include <support/temp_file-internal.h>
#include <support/test-driver.h>

unsigned test_verbose;
const char *test_dir = ".";

int support_test_main(int count, char **values, const struct test_config *test) {
    if (test->expected_signal != 0 || test->expected_status != 0) return EXIT_UNSUPPORTED;
    if (support_set_test_dir != NULL) support_set_test_dir(test_dir);
    if (test->prepare_function != NULL) test->prepare_function(count, values);
    int status = test->test_function != NULL ? test->test_function()
                                             : test->test_function_argv(count, values);
    return support_report_failure != NULL ? support_report_failure(status) : status;
}
