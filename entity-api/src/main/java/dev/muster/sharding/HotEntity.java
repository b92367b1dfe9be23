package dev.muster.sharding;

/**
 * An entity with a high message rate, as reported by {@link Sharding#hot}.
 *
 * @param id the entity's id
 * @param perSecond an upper estimate of the messages per second that it receives, weighted toward the last few minutes
 * @param uncertainty the amount by which {@code perSecond} may be too high because less active entities shared its
 *     counter. If messages are sampled, the sampling error comes on top, in both directions
 */
public record HotEntity(String id, double perSecond, double uncertainty) {
    /**
     * Validates the rates.
     *
     * @throws IllegalArgumentException if {@code perSecond} is negative or not finite, or {@code uncertainty} is not
     *     between 0 and {@code perSecond}
     */
    public HotEntity {
        if (!(perSecond >= 0 && perSecond < Double.POSITIVE_INFINITY)) {
            throw new IllegalArgumentException("perSecond must be finite and not negative, was " + perSecond);
        }
        if (!(uncertainty >= 0 && uncertainty <= perSecond)) {
            throw new IllegalArgumentException(
                    "uncertainty must be between 0 and " + perSecond + ", was " + uncertainty);
        }
    }
}
