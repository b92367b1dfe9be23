package dev.muster.spring;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.Entity;
import dev.muster.sharding.EntitySettings;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.springframework.beans.factory.BeanCreationException;
import org.springframework.beans.factory.BeanCurrentlyInCreationException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Finds the entity beans of an application and registers them with the node. Each entity class must have exactly one
 * prototype bean, which creates its instances.
 */
final class EntityBeans {
    private final ConfigurableListableBeanFactory beanFactory;
    private final Map<Class<?>, String> beanNamesByType = new LinkedHashMap<>();

    /**
     * Finds the entity beans and instantiates each one once, so that their dependencies exist before the node's threads
     * need them.
     *
     * @throws StartFailure if a bean cannot be used as an entity
     */
    EntityBeans(ConfigurableListableBeanFactory beanFactory) {
        this.beanFactory = beanFactory;
        for (String name : beanFactory.getBeanNamesForType(Entity.class, true, false)) {
            Class<?> type = resolveEntityClass(name);
            String duplicateName = beanNamesByType.put(type, name);
            if (duplicateName != null) {
                throw new StartFailure("the beans '" + duplicateName + "' and '" + name
                        + "' both have the entity class " + type.getSimpleName() + "; remove one of them");
            }
        }
    }

    private Class<?> resolveEntityClass(String name) {
        if (!beanFactory.isPrototype(name)) {
            throw new StartFailure("the entity bean '" + name
                    + "' is a singleton or has another shared scope, but each entity id needs its own "
                    + "instance; annotate its class with @EntityComponent instead of @Component, or its @Bean "
                    + "method with @Scope(\"prototype\")");
        }
        Class<?> type = instantiate(name).getClass();
        if (type.getName().contains("$$")) {
            throw new StartFailure("Spring created a proxy around the entity '" + name
                    + "', and a proxy cannot be used as an entity; move annotations such as @Transactional, "
                    + "@Cacheable or @Observed to a bean that is injected into the entity");
        }
        return type;
    }

    private Object instantiate(String name) {
        try {
            return beanFactory.getBean(name);
        } catch (BeanCreationException e) {
            if (e.contains(BeanCurrentlyInCreationException.class)
                    || e.contains(LazyNode.NodeStillStartingException.class)) {
                throw new StartFailure(
                        "the entity '" + name
                                + "' is instantiated before the node starts, but it or one of its dependencies "
                                + "requires the node or has a circular dependency; inject Entities<...>, "
                                + "replicated data such as Counters, or ObjectProvider<Node>, and call them in "
                                + "handlers, not in constructors",
                        e);
            }
            throw e;
        }
    }

    /**
     * Registers all entity types with the builder, after applying the customizers' changes to their settings.
     *
     * @throws StartFailure if a customizer changes the settings of a type that is not a bean
     */
    void registerWith(Node.Builder builder, List<NodeCustomizer> customizers) {
        Map<Class<?>, EntitySettings> settings = new LinkedHashMap<>();
        beanNamesByType.keySet().forEach(type -> settings.put(type, EntitySettings.defaults()));
        for (NodeCustomizer customizer : customizers) {
            if (customizer instanceof SettingsChange change) {
                change.applyTo(settings);
            }
        }
        beanNamesByType.forEach((type, name) ->
                registerEntity(builder, type, name, settings.getOrDefault(type, EntitySettings.defaults())));
    }

    @SuppressWarnings("unchecked") // An entity class passes itself as the type argument E.
    private <E extends Entity<E>> void registerEntity(
            Node.Builder builder, Class<?> type, String name, EntitySettings settings) {
        builder.entity((Class<E>) type, () -> (E) beanFactory.getBean(name), settings);
    }

    /**
     * Changes the settings of one entity type. The builder accepts settings only together with the type, so
     * {@code customize} does nothing and {@code registerWith} applies the change.
     */
    record SettingsChange(Class<?> type, UnaryOperator<EntitySettings> change) implements NodeCustomizer {
        @Override
        public void customize(Node.Builder builder) {}

        void applyTo(Map<Class<?>, EntitySettings> settings) {
            if (settings.computeIfPresent(type, (key, current) -> change.apply(current)) == null) {
                throw new StartFailure("a NodeCustomizer has settings for " + type.getSimpleName()
                        + ", which is not a bean; annotate the class with @EntityComponent");
            }
        }
    }
}
