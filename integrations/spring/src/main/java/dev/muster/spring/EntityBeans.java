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

/** The entity classes among the beans, each with the one bean that makes its instances. */
final class EntityBeans {
    private final ConfigurableListableBeanFactory beans;
    private final Map<Class<?>, String> names = new LinkedHashMap<>();

    /**
     * Finds them, and makes one instance of each, so that the beans they ask for exist before the node's threads need them.
     *
     * @throws StartFailure if a bean cannot be an entity
     */
    EntityBeans(ConfigurableListableBeanFactory beans) {
        this.beans = beans;
        for (String name : beans.getBeanNamesForType(Entity.class, true, false)) {
            Class<?> type = typeOf(name);
            String other = names.put(type, name);
            if (other != null) {
                throw new StartFailure("the beans '" + other + "' and '" + name + "' are both of the entity class "
                        + type.getSimpleName() + "; keep one");
            }
        }
    }

    private Class<?> typeOf(String name) {
        if (!beans.isPrototype(name)) {
            throw new StartFailure("the bean '" + name + "' is an entity and a singleton, or of another shared scope,"
                    + " but each id needs an instance of its own; mark its class with @EntityComponent instead of"
                    + " @Component, or its @Bean method with @Scope(\"prototype\")");
        }
        Class<?> type = instance(name).getClass();
        if (type.getName().contains("$$")) {
            throw new StartFailure("Spring has put a proxy around the entity '" + name + "', which cannot serve as one;"
                    + " move annotations such as @Transactional, @Cacheable or @Observed to a bean that it is given");
        }
        return type;
    }

    private Object instance(String name) {
        try {
            return beans.getBean(name);
        } catch (BeanCreationException e) {
            if (e.contains(BeanCurrentlyInCreationException.class) || e.contains(LateNode.TooEarly.class)) {
                throw new StartFailure(
                        "the entity '" + name + "' is made before the node starts, but it or a bean that it is given"
                                + " needs the node, or itself, to be made; inject Entities<...>, replicated data such as"
                                + " Counters, or ObjectProvider<Node>, and call them in handlers, not in constructors",
                        e);
            }
            throw e;
        }
    }

    /**
     * Has the node serve them all.
     *
     * @throws StartFailure if a customizer changes the settings of a type that is no bean
     */
    void addTo(Node.Builder node, List<NodeCustomizer> customizers) {
        Map<Class<?>, EntitySettings> settings = new LinkedHashMap<>();
        names.keySet().forEach(type -> settings.put(type, EntitySettings.defaults()));
        for (NodeCustomizer customizer : customizers) {
            if (customizer instanceof SettingsChange change) {
                change.applyTo(settings);
            }
        }
        names.forEach((type, name) -> add(node, type, name, settings.getOrDefault(type, EntitySettings.defaults())));
    }

    @SuppressWarnings("unchecked") // an entity class names itself as E
    private <E extends Entity<E>> void add(Node.Builder node, Class<?> type, String name, EntitySettings settings) {
        node.entity((Class<E>) type, () -> (E) beans.getBean(name), settings);
    }

    /** Other settings for one type. The builder takes them together with the type, so they are not given to it here. */
    record SettingsChange(Class<?> type, UnaryOperator<EntitySettings> change) implements NodeCustomizer {
        @Override
        public void customize(Node.Builder node) {}

        void applyTo(Map<Class<?>, EntitySettings> settings) {
            if (settings.computeIfPresent(type, (same, before) -> change.apply(before)) == null) {
                throw new StartFailure("a NodeCustomizer has settings for " + type.getSimpleName()
                        + ", which is no bean; mark the class with @EntityComponent");
            }
        }
    }
}
