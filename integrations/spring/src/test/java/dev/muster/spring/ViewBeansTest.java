package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.muster.runtime.Node;
import dev.muster.runtime.StartFailure;
import dev.muster.runtime.View;
import dev.muster.runtime.ViewQuery;
import dev.muster.runtime.node.BuilderAccess;
import dev.muster.sharding.DurableEntity;
import dev.muster.spring.settings.TestProperties;
import dev.muster.spring.test.AutoConfigureTestNode;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;
import org.springframework.beans.factory.support.DefaultListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.annotation.Bean;
import org.springframework.mock.env.MockEnvironment;

@Tag("extended")
class ViewBeansTest {
    private final ApplicationContextRunner withoutNode = new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(MusterAutoConfiguration.class))
            .withPropertyValues(TestProperties.START_NODE + "=false");
    private final DefaultListableBeanFactory beans = new DefaultListableBeanFactory();
    private final DataSource orders = new PGSimpleDataSource();
    private final DataSource reports = new PGSimpleDataSource();

    static final class Profile extends DurableEntity<Profile, String> {
        Profile() {
            super("");
        }
    }

    static class TwoViews {
        @Bean
        View<String> names() {
            return viewNamed("all-names");
        }

        @Bean
        View<String> nicknames() {
            return viewNamed("all-nicknames");
        }
    }

    record ByName(ViewQuery<String> nicknames) {}

    record Ambiguous(ViewQuery<String> any) {}

    record Unknown(ViewQuery<Long> numbers) {}

    record Unspecified(ViewQuery<?> names) {}

    @AutoConfigureTestNode
    static class WithOwnDatabase {
        @Bean
        NodeCustomizer database() {
            return node -> node.viewDatabase(new PGSimpleDataSource());
        }
    }

    @Test
    void the_name_of_a_parameter_chooses_among_views_with_the_same_rows() {
        withoutNode
                .withUserConfiguration(TwoViews.class, ByName.class)
                .run(context ->
                        assertThat(context.getBean(ByName.class).nicknames()).hasToString("ViewQuery[all-nicknames]"));
    }

    @Test
    void a_query_that_does_not_identify_one_view_fails_the_start_with_a_remedy() {
        requireFailure(Ambiguous.class, "the name of one of the beans [names, nicknames]");
        requireFailure(Unknown.class, "no bean has the type View<Long>");
        requireFailure(Unspecified.class, "without a row class");
    }

    @Test
    void a_test_node_ignores_the_database_that_a_customizer_chooses() {
        withoutNode
                .withUserConfiguration(WithOwnDatabase.class)
                .run(context -> assertThat(BuilderAccess.declarationsOf(context.getBean(Node.Builder.class))
                                .views()
                                .database())
                        .isNull());
    }

    @Test
    void only_a_node_with_views_on_cassandra_gets_the_data_source() {
        beans.registerSingleton("orders", orders);

        assertThat(databaseOf(onCassandra().view(viewNamed("names")))).isSameAs(orders);
        assertThat(databaseOf(onCassandra())).isNull();
        assertThat(databaseOf(Node.named("shop").view(viewNamed("names")))).isNull();
    }

    @Test
    void a_node_without_views_gets_a_postgresql_data_source_to_delete_former_rows() {
        beans.registerSingleton("orders", orders);
        Node.Builder node = onCassandra();

        PostgresqlDefaults.applyTo(
                node, beans, new MockEnvironment().withProperty("spring.datasource.url", "jdbc:postgresql:shop"));

        assertThat(BuilderAccess.declarationsOf(node).views().database()).isSameAs(orders);
    }

    @Test
    void a_customizer_or_the_primary_bean_chooses_among_data_sources() {
        RootBeanDefinition primary = new RootBeanDefinition(DataSource.class, () -> orders);
        primary.setPrimary(true);
        beans.registerBeanDefinition("orders", primary);
        beans.registerSingleton("reports", reports);

        assertThat(databaseOf(onCassandra().view(viewNamed("names")))).isSameAs(orders);
        assertThat(databaseOf(onCassandra().view(viewNamed("names")).viewDatabase(reports)))
                .isSameAs(reports);
    }

    @Test
    void no_data_source_or_several_fail_the_start_with_a_remedy() {
        Node.Builder node = onCassandra().view(viewNamed("names"));

        assertThatThrownBy(() -> databaseOf(node))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("spring.datasource.url");
        beans.registerSingleton("orders", orders);
        beans.registerSingleton("reports", reports);
        assertThatThrownBy(() -> databaseOf(node))
                .isInstanceOf(StartFailure.class)
                .hasMessageContaining("[orders, reports]; mark one as @Primary");
    }

    private void requireFailure(Class<?> bean, String message) {
        withoutNode
                .withUserConfiguration(TwoViews.class, bean)
                .run(context -> assertThat(context).getFailure().rootCause().hasMessageContaining(message));
    }

    private @Nullable DataSource databaseOf(Node.Builder node) {
        PostgresqlDefaults.applyTo(node, beans, new MockEnvironment());
        return BuilderAccess.declarationsOf(node).views().database();
    }

    private static Node.Builder onCassandra() {
        return Node.named("shop").cassandra("dc1", "127.0.0.1:9042");
    }

    private static View<String> viewNamed(String name) {
        return View.ofState(name, Profile.class, String.class, (id, text) -> Optional.of(text));
    }
}
