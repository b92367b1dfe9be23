package dev.muster.membership.phi;

/**
 * Computes the upper tail of the standard normal distribution, Q(z) = P(Z &gt; z), to 12 significant digits and without
 * underflow of its logarithm.
 *
 * <p>For z below {@value #SERIES_LIMIT}, it uses the power series 26.2.11 of Abramowitz and Stegun, Handbook of
 * Mathematical Functions, whose terms all have the same sign. For larger z, it evaluates {@value #FRACTION_DEPTH}
 * levels of Laplace's continued fraction (26.2.14). Compared with 50-digit arithmetic in steps of 0.01, the relative
 * error of log10 Q is below 1e-12 everywhere. That of Q is below 1e-12 up to z = 37, beyond which Q leaves the normal
 * range of a double.
 */
final class NormalTail {
    private static final double SERIES_LIMIT = 3;
    private static final int FRACTION_DEPTH = 64;
    private static final double LOG_ROOT_TWO_PI = 0.918_938_533_204_672_7;
    private static final double LOG_10 = 2.302_585_092_994_046;

    private NormalTail() {}

    /** Returns Q(z), which is between 0 and 1. */
    static double probability(double z) {
        if (z < 0) {
            return 1 - probability(-z);
        }
        return z < SERIES_LIMIT ? 0.5 - powerSeries(z) : StrictMath.exp(logTailByContinuedFraction(z));
    }

    /** Returns -log10 Q(z), which is non-negative, and finite for every z below 1e150. */
    static double minusLog10(double z) {
        if (z < 0) {
            return -StrictMath.log1p(-probability(-z)) / LOG_10;
        }
        return (z < SERIES_LIMIT ? -StrictMath.log(0.5 - powerSeries(z)) : -logTailByContinuedFraction(z)) / LOG_10;
    }

    /** Returns P(0 &lt; Z &lt; z) = density(z) (z + z^3/3 + z^5/15 + ...), for z from 0 to {@value #SERIES_LIMIT}. */
    private static double powerSeries(double z) {
        double term = z;
        double sum = z;
        for (int odd = 3; term > sum * 1e-17; odd += 2) {
            term *= z * z / odd;
            sum += term;
        }
        return sum * StrictMath.exp(-z * z / 2 - LOG_ROOT_TWO_PI);
    }

    /**
     * Returns ln Q(z), using Q(z) = density(z) / (z + 1/(z + 2/(z + 3/(z + ...)))), for z of at least
     * {@value #SERIES_LIMIT}.
     */
    private static double logTailByContinuedFraction(double z) {
        double fraction = z;
        for (int level = FRACTION_DEPTH; level >= 1; level--) {
            fraction = z + level / fraction;
        }
        return -z * z / 2 - LOG_ROOT_TWO_PI - StrictMath.log(fraction);
    }
}
