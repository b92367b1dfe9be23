package dev.muster.spring;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import java.util.function.UnaryOperator;

/**
 * A callback for configuring the node before it starts, for example to add consumers and sources or enable
 * coordination. Declare it as a bean.
 *
 * <pre>{@code
 * @Bean
 * NodeCustomizer seeds() {
 *     return builder -> builder.seeds("10.0.0.1:7355", "10.0.0.2:7355");
 * }
 * }</pre>
 *
 * <p>Values set by a customizer take precedence over properties. Multiple customizers are called according to their
 * {@link org.springframework.core.annotation.Order}.
 */
@FunctionalInterface
public interface NodeCustomizer {
    /**
     * Configures the node. Called once, on the thread that starts the node, after the properties and entity beans have
     * been applied to the builder. Do not start the node here.
     */
    void customize(Node.Builder builder);

    /**
     * Returns a customizer that changes the settings of one entity type.
     *
     * <pre>{@code
     * NodeCustomizer.entitySettings(Cart.class, settings -> settings.withSnapshotEvery(50))
     * }</pre>
     *
     * @param type the class of an entity bean; the application fails to start if there is no such bean
     * @param change receives the default settings, or the result of the previous customizer for this type, and returns
     *     the settings to use
     */
    static <E extends Entity<E>> NodeCustomizer entitySettings(Class<E> type, UnaryOperator<EntitySettings> change) {
        return new EntityBeans.SettingsChange(type, change);
    }
}
