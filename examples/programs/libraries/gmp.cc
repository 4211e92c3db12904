// Integers, rationals, floats and random numbers. The last two depend on the limb size.
#include <gmpxx.h>
#include <iostream>

int main() {
    mpz_class factorial = mpz_class::factorial(20000), prime, power, modulus("1000000000000000003");
    mpz_nextprime(prime.get_mpz_t(), mpz_class(mpz_class(1) << 300).get_mpz_t());
    mpz_powm(power.get_mpz_t(), factorial.get_mpz_t(), modulus.get_mpz_t(), prime.get_mpz_t());
    std::cout << mp_bits_per_limb << ' ' << factorial * factorial % modulus << '\n'
              << power << '\n';
    mpq_class harmonic;
    for (int i = 1; i <= 100; i++) harmonic += mpq_class(1, i);
    std::cout << harmonic << '\n';
    mpf_class root(2, 80);
    root = sqrt(root) / 3;
    gmp_printf("%.70Ff %lu %a\n", root.get_mpf_t(), root.get_prec(), harmonic.get_d());
    gmp_randclass twister(gmp_randinit_default), congruential(gmp_randinit_lc_2exp_size, 100);
    for (gmp_randclass *random : {&twister, &congruential}) {
        random->seed(42);
        std::cout << random->get_z_bits(200) << '\n';
        std::cout << random->get_z_range(prime) << '\n';
        gmp_printf("%.40Ff\n", mpf_class(random->get_f(100)).get_mpf_t());
    }
}
