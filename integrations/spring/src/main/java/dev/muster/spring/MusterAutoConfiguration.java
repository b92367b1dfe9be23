package dev.muster.spring;

import dev.muster.crdt.BoundedCounters;
import dev.muster.crdt.Counters;
import dev.muster.crdt.Flags;
import dev.muster.crdt.Maps;
import dev.muster.crdt.Registers;
import dev.muster.crdt.Sets;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.sharding.Entity;
import dev.muster.spring.settings.NodeProperties;
import java.lang.reflect.Modifier;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.InjectionPoint;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.config.DependencyDescriptor;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.availability.ApplicationAvailabilityAutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.core.env.Environment;

/** Starts a {@link Node} with the entities among the beans and the properties {@code muster.*}, unless the application has a node of its own. */
@AutoConfiguration(after = ApplicationAvailabilityAutoConfiguration.class)
public final class MusterAutoConfiguration {
    /** The hooks of a JVM all run at once: Pekko's would let the node leave while the web server still has requests. */
    private static final Map<String, String> WITHOUT_SHUTDOWN_HOOKS =
            Map.of("pekko.jvm-shutdown-hooks", "off", "pekko.coordinated-shutdown.run-by-jvm-shutdown-hook", "off");

    MusterAutoConfiguration() {}

    @Bean
    LateNode musterLateNode(ObjectProvider<Node> node) {
        return new LateNode(node::getObject);
    }

    @Bean
    @ConditionalOnMissingBean
    Node musterNode(
            LateNode late,
            ConfigurableListableBeanFactory beans,
            Environment environment,
            ObjectProvider<NodeCustomizer> customizers) {
        // The node's threads inherit it. Whoever needs the node first may run with the loader of the web server.
        Thread thread = Thread.currentThread();
        ClassLoader before = thread.getContextClassLoader();
        thread.setContextClassLoader(beans.getBeanClassLoader());
        try {
            return late.start(() -> builder(
                            beans, environment, customizers.orderedStream().toList())
                    .start());
        } finally {
            thread.setContextClassLoader(before);
        }
    }

    private static Node.Builder builder(
            ConfigurableListableBeanFactory beans, Environment environment, List<NodeCustomizer> customizers) {
        Node.Builder node = Node.named(environment.getProperty("spring.application.name", ""))
                .settings(WITHOUT_SHUTDOWN_HOOKS)
                .settings(NodeProperties.of(environment));
        new EntityBeans(beans).addTo(node, customizers);
        customizers.forEach(customizer -> customizer.customize(node));
        return node;
    }

    @Bean
    NodeLifecycle musterLifecycle(Node node, ConfigurableApplicationContext context) {
        return new NodeLifecycle(node, context);
    }

    @Bean
    @Primary
    @ConditionalOnBean(ApplicationAvailability.class)
    ApplicationAvailability musterAvailability(ApplicationAvailability application, LateNode node) {
        return new NodeAvailability(application, node::get);
    }

    @Bean
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @SuppressWarnings("unchecked") // E is what the place of the injection names
    <E extends Entity<E>> Entities<E> musterEntities(InjectionPoint place, LateNode node) {
        Class<?> type = place instanceof DependencyDescriptor wanted
                ? wanted.getResolvableType().as(Entities.class).resolveGeneric(0)
                : null;
        if (type == null || Modifier.isAbstract(type.getModifiers())) {
            throw new StartFailure(
                    place.getMember() + " asks for Entities without an entity class; name one, as in Entities<Cart>");
        }
        return node.entities((Class<E>) type);
    }

    @Bean
    Counters musterCounters(LateNode node) {
        return node.part(Counters.class, Node::counters);
    }

    @Bean
    BoundedCounters musterBoundedCounters(LateNode node) {
        return node.part(BoundedCounters.class, Node::boundedCounters);
    }

    @Bean
    Sets musterSets(LateNode node) {
        return node.part(Sets.class, Node::sets);
    }

    @Bean
    Registers musterRegisters(LateNode node) {
        return node.part(Registers.class, Node::registers);
    }

    @Bean
    Flags musterFlags(LateNode node) {
        return node.part(Flags.class, Node::flags);
    }

    @Bean
    Maps musterMaps(LateNode node) {
        return node.part(Maps.class, Node::maps);
    }
}
