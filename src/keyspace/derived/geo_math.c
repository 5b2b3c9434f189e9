/* geo_math.c - sine, cosine and arcsine by their Taylor series: see geo_math.h.
 *
 * The coefficients and the order of the operations decide the last bit of a distance, which STOREDIST stores.
 * They are part of what entries mean. The build forbids fused multiply-adds (-ffp-contract=off). */
#include "keyspace/derived/geo_math.h"

#include <math.h>
#include <stddef.h>

#define HALF_PI 0x1.921fb54442d18p0
/* Pi / 2 in two parts. The first has 33 bits, so that its small multiples are exact. */
#define HALF_PI_HIGH 0x1.921fb544p0
#define HALF_PI_LOW 0x1.0b4611a626331p-34
#define SMALL 0x1p-6 /* Below this, SMALL_TERMS terms of a series give all bits. */
#define SMALL_TERMS 4
#define COUNT(list) (sizeof(list) / sizeof *(list))

/* From k = 1 on: (-1)^k / (2k + 1)!, (-1)^k / (2k)!, and (2k)! / (4^k k!^2 (2k + 1)). */
static const double sine_terms[] = {-0x1.5555555555555p-3,  0x1.1111111111111p-7,   -0x1.a01a01a01a01ap-13,
                                    0x1.71de3a556c734p-19,  -0x1.ae64567f544e4p-26, 0x1.6124613a86d09p-33,
                                    -0x1.ae7f3e733b81fp-41, 0x1.952c77030ad4ap-49};
static const double cosine_terms[] = {-0x1.0000000000000p-1,  0x1.5555555555555p-5,   -0x1.6c16c16c16c17p-10,
                                      0x1.a01a01a01a01ap-16,  -0x1.27e4fb7789f5cp-22, 0x1.1eed8eff8d898p-29,
                                      -0x1.93974a8c07c9dp-37, 0x1.ae7f3e733b81fp-45,  -0x1.6827863b97d97p-53};
static const double arcsine_terms[] = {
    0x1.5555555555555p-3, 0x1.3333333333333p-4, 0x1.6db6db6db6db7p-5, 0x1.f1c71c71c71c7p-6,
    0x1.6e8ba2e8ba2e9p-6, 0x1.1c4ec4ec4ec4fp-6, 0x1.c99999999999ap-7, 0x1.7a87878787878p-7,
    0x1.3fde50d79435ep-7, 0x1.12ef3cf3cf3cfp-7, 0x1.df3bd37a6f4dfp-8, 0x1.a6863d70a3d71p-8,
    0x1.782dda12f684cp-8, 0x1.51ba308d3dcb1p-8, 0x1.31683bdef7bdfp-8, 0x1.15ee9d45d1746p-8,
    0x1.fcaf8fb6db6dbp-9, 0x1.d3d2a8e0dd67dp-9, 0x1.b026f57b13b14p-9, 0x1.90cb77f60c7cep-9,
    0x1.750de64d7d05fp-9, 0x1.5c5f56efaaaabp-9, 0x1.464c0950f7d47p-9, 0x1.3275586c5f2f0p-9};

/* The sum of terms[k] * x^(2k + 2). */
static inline double sum_series(const double *terms, size_t count, double x)
{
    const double square = x * x;
    double sum = 0;
    for (size_t k = fabs(x) < SMALL ? SMALL_TERMS : count; k > 0; k--)
        sum = (sum + terms[k - 1]) * square;
    return sum;
}

/* The sine of x + quarters * pi / 2, for x >= 0. */
static double sine_after(double x, unsigned quarters)
{
    const unsigned whole = (unsigned)(x * (1 / HALF_PI) + 0.5);
    const double rest = x - whole * HALF_PI_HIGH - whole * HALF_PI_LOW;
    quarters += whole;
    const double value = quarters % 2 == 0 ? rest + rest * sum_series(sine_terms, COUNT(sine_terms), rest)
                                           : 1 + sum_series(cosine_terms, COUNT(cosine_terms), rest);
    return quarters % 4 < 2 ? value : -value;
}

double fl__geo_sin(double x)
{
    return x < 0 ? -sine_after(-x, 0) : sine_after(x, 0);
}

double fl__geo_cos(double x)
{
    return sine_after(fabs(x), 1);
}

static double small_arcsine(double x)
{
    return x + x * sum_series(arcsine_terms, COUNT(arcsine_terms), x);
}

double fl__geo_asin(double x)
{
    if (x <= 0.5)
        return small_arcsine(x);
    return x >= 1 ? HALF_PI : HALF_PI - 2 * small_arcsine(sqrt((1 - x) / 2));
}
