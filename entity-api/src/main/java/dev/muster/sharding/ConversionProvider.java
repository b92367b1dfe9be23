package dev.muster.sharding;

import java.util.List;

/**
 * Lists an application's {@linkplain Conversion conversions}. Muster finds providers with
 * {@link java.util.ServiceLoader}, so name the class in {@code META-INF/services/dev.muster.sharding.ConversionProvider}.
 * Nodes, test kits and clients that have the file on their class path then use the same conversions.
 *
 * <pre>{@code
 * public final class ShopConversions implements ConversionProvider {
 *     public List<Conversion> conversions() {
 *         return List.of(Conversion.of(Money.class, String.class, Money::toString, Money::parse));
 *     }
 * }
 * }</pre>
 */
public interface ConversionProvider {
    /**
     * Returns the conversions. This method runs on any thread when Muster first examines a type, and may run more than
     * once. It must return the same declarations each time, and must not call Muster. Only one provider may declare a
     * class.
     */
    List<Conversion> conversions();
}
