package dev.muster.spring;

import dev.muster.crdt.BoundedCounters;
import dev.muster.crdt.Counters;
import dev.muster.crdt.Flags;
import dev.muster.crdt.Maps;
import dev.muster.crdt.Registers;
import dev.muster.crdt.Sets;
import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.startup.StartupPlan;
import dev.muster.sharding.Entity;
import dev.muster.sharding.cluster.release.ApplicationStart;
import dev.muster.spring.settings.NodeProperties;
import dev.muster.spring.settings.TestProperties;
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
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;
import org.springframework.context.annotation.Scope;
import org.springframework.core.env.Environment;

/**
 * Auto-configuration that starts a {@link Node} from the application's entity and {@link View} beans, its
 * {@code muster.*} properties and its {@link NodeCustomizer} beans. No node is created if the application defines its
 * own {@code Node} bean.
 *
 * <p>The cluster name defaults to {@code spring.application.name}. Customizers take precedence over properties. When
 * the context closes, the node leaves the cluster after the web server has stopped. Spring Boot's liveness and
 * readiness states include those of the node, except for the checks in {@code spring.muster.readiness.exclude}.
 *
 * <p>With {@code muster.store=postgresql}, the node starts after the application's database migrations. Unless it has a
 * URL of its own, it opens its connections with the application's JDBC connection details.
 *
 * <p>{@code spring.muster.topics.enabled=true} enables {@linkplain Node#topic topics}.
 *
 * <p>{@link Entities} and the replicated data services {@link Counters}, {@link BoundedCounters}, {@link Sets},
 * {@link Registers}, {@link Flags} and {@link Maps} are available for injection, also into entities. So is a
 * {@code ViewQuery<R>} for each bean of the type {@code View<R>}.
 */
@AutoConfiguration(after = ApplicationAvailabilityAutoConfiguration.class)
public final class MusterAutoConfiguration {
    /**
     * Disables Pekko's shutdown hooks. A JVM runs all hooks concurrently, so they would make the node leave while the
     * web server is still handling requests.
     */
    private static final Map<String, String> WITHOUT_SHUTDOWN_HOOKS =
            Map.of("pekko.jvm-shutdown-hooks", "off", "pekko.coordinated-shutdown.run-by-jvm-shutdown-hook", "off");

    private static final String TOPICS_ENABLED = "spring.muster.topics.enabled";
    private static final String READINESS_EXCLUDE = "spring.muster.readiness.exclude";

    MusterAutoConfiguration() {}

    @Bean
    LazyNode musterLateNode(ObjectProvider<Node> node, Environment environment) {
        return environment.getProperty(TestProperties.START_NODE, Boolean.class, true)
                ? new LazyNode(node::getObject)
                : LazyNode.forApplicationKit();
    }

    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnProperty(name = TestProperties.START_NODE, matchIfMissing = true)
    Node musterNode(
            LazyNode lazyNode,
            ConfigurableListableBeanFactory beanFactory,
            Environment environment,
            ObjectProvider<NodeCustomizer> customizers) {
        // The node's threads inherit the context class loader, and the first thread to need the node may be using the
        // web server's loader.
        Thread thread = Thread.currentThread();
        ClassLoader previousClassLoader = thread.getContextClassLoader();
        thread.setContextClassLoader(beanFactory.getBeanClassLoader());
        try {
            return lazyNode.start(() -> {
                Node.Builder node = createBuilder(
                        beanFactory, environment, customizers.orderedStream().toList());
                PostgresqlDefaults.applyTo(node, beanFactory, environment);
                return node.settings(Map.of(ApplicationStart.DEFERRED_KEY, true))
                        .start();
            });
        } finally {
            thread.setContextClassLoader(previousClassLoader);
        }
    }

    /** A prototype, because a builder is mutable and a test may add to it. */
    @Bean
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @ConditionalOnProperty(name = TestProperties.START_NODE, havingValue = "false")
    Node.Builder musterNodeBuilder(
            ConfigurableListableBeanFactory beanFactory,
            Environment environment,
            ObjectProvider<NodeCustomizer> customizers) {
        return createBuilder(
                beanFactory, environment, customizers.orderedStream().toList());
    }

    private static Node.Builder createBuilder(
            ConfigurableListableBeanFactory beanFactory, Environment environment, List<NodeCustomizer> customizers) {
        Node.Builder node = Node.named(environment.getProperty("spring.application.name", ""))
                .settings(WITHOUT_SHUTDOWN_HOOKS)
                .settings(Map.of(StartupPlan.SPRING_READS_PROPERTIES_KEY, true))
                .settings(NodeProperties.of(environment));
        if (environment.getProperty(TOPICS_ENABLED, Boolean.class, false)) {
            node.topics();
        }
        new EntityBeans(beanFactory).registerWith(node, customizers);
        ViewBeans.registerWith(node, beanFactory);
        customizers.forEach(customizer -> customizer.customize(node));
        return node;
    }

    @Bean
    @ConditionalOnProperty(name = TestProperties.START_NODE, matchIfMissing = true)
    NodeLifecycle musterLifecycle(Node node, ConfigurableApplicationContext context) {
        return new NodeLifecycle(node, context);
    }

    @Bean
    @Primary
    @ConditionalOnBean(ApplicationAvailability.class)
    ApplicationAvailability musterAvailability(
            ApplicationAvailability application, LazyNode node, Environment environment) {
        List<String> excludedChecks = Binder.get(environment)
                .bind(READINESS_EXCLUDE, Bindable.listOf(String.class))
                .orElse(List.of());
        return new NodeAvailability(application, node::get, excludedChecks);
    }

    @Bean
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @SuppressWarnings("unchecked") // E is the type argument at the injection point.
    <E extends Entity<E>> Entities<E> musterEntities(InjectionPoint injectionPoint, LazyNode node) {
        Class<?> type = injectionPoint instanceof DependencyDescriptor descriptor
                ? descriptor.getResolvableType().as(Entities.class).resolveGeneric(0)
                : null;
        if (type == null || Modifier.isAbstract(type.getModifiers())) {
            throw new StartFailure(injectionPoint.getMember()
                    + " injects Entities without a concrete entity class; specify one, as in Entities<Cart>");
        }
        return node.entities((Class<E>) type);
    }

    @Bean
    @Scope(BeanDefinition.SCOPE_PROTOTYPE)
    @SuppressWarnings("unchecked") // R is the type argument at the injection point.
    <R> ViewQuery<R> musterViewQuery(
            InjectionPoint injectionPoint, LazyNode node, ConfigurableListableBeanFactory beanFactory) {
        return node.view((View<R>) ViewBeans.findFor(injectionPoint, beanFactory));
    }

    @Bean
    Counters musterCounters(LazyNode node) {
        return node.lazyProxy(Counters.class, Node::counters);
    }

    @Bean
    BoundedCounters musterBoundedCounters(LazyNode node) {
        return node.lazyProxy(BoundedCounters.class, Node::boundedCounters);
    }

    @Bean
    Sets musterSets(LazyNode node) {
        return node.lazyProxy(Sets.class, Node::sets);
    }

    @Bean
    Registers musterRegisters(LazyNode node) {
        return node.lazyProxy(Registers.class, Node::registers);
    }

    @Bean
    Flags musterFlags(LazyNode node) {
        return node.lazyProxy(Flags.class, Node::flags);
    }

    @Bean
    Maps musterMaps(LazyNode node) {
        return node.lazyProxy(Maps.class, Node::maps);
    }
}
