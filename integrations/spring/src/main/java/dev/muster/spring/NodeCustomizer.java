package dev.muster.spring;

import dev.muster.runtime.Node;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import java.util.function.UnaryOperator;

/**
 * A bean that adds to what the node is started with, such as consumers or coordination. What it sets wins over properties. Several are called in their
 * {@link org.springframework.core.annotation.Order}.
 */
@FunctionalInterface
public interface NodeCustomizer {
    /** Called once, before the node starts. */
    void customize(Node.Builder builder);

    /**
     * Changes how the entities of one type live.
     *
     * <pre>{@code
     * NodeCustomizer.entitySettings(Cart.class, settings -> settings.withSnapshotEvery(50))
     * }</pre>
     *
     * @param type must be the type of a bean
     */
    static <E extends Entity<E>> NodeCustomizer entitySettings(Class<E> type, UnaryOperator<EntitySettings> change) {
        return new EntityBeans.SettingsChange(type, change);
    }
}
