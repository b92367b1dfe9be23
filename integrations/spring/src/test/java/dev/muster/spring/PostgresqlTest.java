package dev.muster.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;

import com.zaxxer.hikari.HikariDataSource;
import dev.muster.postgresql.PostgresqlServer;
import dev.muster.runtime.Node;
import dev.muster.runtime.settings.NodeSettings.Storage.Store;
import dev.muster.sharding.DurableEntity;
import dev.muster.sharding.Request;
import dev.muster.spring.test.AutoConfigureTestNode;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.util.ClassUtils;

@ExtendWith(OutputCaptureExtension.class)
@Tag("real-time")
@Tag("extended")
class PostgresqlTest {
    private static final String POSTGRESQL = "--muster.store=postgresql";
    private static final String MYSQL = "--spring.datasource.url=jdbc:mysql://127.0.0.1/shop?password=hunter2";

    @TempDir
    private Path directory;

    @Test
    void the_node_uses_the_data_source_properties_without_a_data_source() {
        String url = createDatabase();

        try (var context = run(
                application(),
                POSTGRESQL,
                "--spring.datasource.url=" + withoutCredentials(url),
                "--spring.datasource.username=" + PostgresqlServer.shared().user(),
                "--spring.datasource.password=" + PostgresqlServer.shared().password())) {
            assertThat(sell(context)).isEqualTo(1);
        }

        assertThat(hasMusterSchema(url)).isTrue();
    }

    @Test
    @Tag("slow")
    void a_connection_details_bean_takes_precedence_over_the_properties() {
        String url = createDatabase();
        SpringApplicationBuilder application = application()
                .initializers((GenericApplicationContext context) -> addConnectionDetails(context, "details", url));

        try (var context = run(application, POSTGRESQL, MYSQL)) {
            assertThat(sell(context)).isEqualTo(1);
        }

        assertThat(hasMusterSchema(url)).isTrue();
    }

    @Test
    @Tag("slow")
    void the_node_writes_while_the_application_pool_is_exhausted() throws Exception {
        try (var context = run(
                        application(Jdbc.class),
                        POSTGRESQL,
                        "--shop.jdbc",
                        "--spring.datasource.url=" + createDatabase(),
                        "--spring.datasource.hikari.maximum-pool-size=1");
                var onlyConnection = context.getBean(HikariDataSource.class).getConnection()) {
            assertThat(sell(context)).isEqualTo(1);
            assertThat(onlyConnection.isValid(10)).isTrue();
        }
    }

    @Test
    @Tag("slow")
    void the_node_starts_after_the_migration_that_creates_its_user() throws Exception {
        String url = createDatabase();
        Path script = Files.writeString(
                directory.resolve("schema.sql"),
                "CREATE ROLE migrated LOGIN PASSWORD 'own'; GRANT CREATE ON DATABASE "
                        + PostgresqlServer.databaseOf(url) + " TO migrated;");

        try (var context = run(
                application(Jdbc.class, EarlyNodeUser.class),
                POSTGRESQL,
                "--shop.jdbc",
                "--spring.datasource.url=" + withoutCredentials(url),
                "--spring.datasource.username=" + PostgresqlServer.shared().user(),
                "--spring.datasource.password=" + PostgresqlServer.shared().password(),
                "--muster.persistence.postgresql.user=migrated",
                "--muster.persistence.postgresql.password=own",
                "--spring.sql.init.mode=always",
                "--spring.sql.init.schema-locations=" + script.toUri())) {
            assertThat(sell(context)).isEqualTo(1);
        }

        String owner = "SELECT nspowner::regrole::text FROM pg_namespace WHERE nspname = 'muster'";
        assertThat(jdbc(url).queryForObject(owner, String.class)).isEqualTo("migrated");
    }

    @Test
    @Tag("slow")
    void the_nodes_own_url_selects_postgresql_and_the_node_starts_after_the_migrations() throws Exception {
        String url = createDatabase();
        Path script = Files.writeString(
                directory.resolve("schema.sql"), "CREATE ROLE by_url LOGIN SUPERUSER PASSWORD 'own';");

        try (var context = run(
                application(Jdbc.class, EarlyNodeUser.class),
                "--shop.jdbc",
                "--spring.datasource.url=" + url,
                "--muster.persistence.postgresql.url=" + withoutCredentials(url) + "?user=by_url&password=own",
                "--spring.sql.init.mode=always",
                "--spring.sql.init.schema-locations=" + script.toUri())) {
            assertThat(sell(context)).isEqualTo(1);
        }

        assertThat(hasMusterSchema(url)).isTrue();
        assertThat(directory.resolve("journal.db")).doesNotExist();
    }

    @Test
    @Tag("slow")
    void a_url_from_a_customizer_gets_none_of_the_application_details() {
        String url = createDatabase();
        NodeCustomizer ownUrl = node -> node.postgresql(url);
        SpringApplicationBuilder application =
                application().initializers(context -> context.getBeanFactory().registerSingleton("ownUrl", ownUrl));

        try (var context = run(application, POSTGRESQL, MYSQL, "--spring.datasource.password=hunter2")) {
            assertThat(sell(context)).isEqualTo(1);
            assertThat(context.getBean(Node.class)
                            .system()
                            .settings()
                            .config()
                            .getString("muster.persistence.postgresql.password"))
                    .isEmpty();
        }
    }

    @Test
    @Tag("slow")
    void an_application_with_a_postgresql_data_source_stays_on_sqlite_by_default() {
        String url = createDatabase();

        try (var context = run(application(Jdbc.class), "--shop.jdbc", "--spring.datasource.url=" + url)) {
            assertThat(sell(context)).isEqualTo(1);
        }

        assertThat(directory.resolve("journal.db")).exists();
        assertThat(hasMusterSchema(url)).isFalse();
    }

    @Test
    void a_test_node_ignores_the_store_and_the_discovery_of_production() {
        String url = createDatabase();
        NodeCustomizer dataSource = node -> node.postgresql(new DriverManagerDataSource(url));
        SpringApplicationBuilder application = application(Isolated.class)
                .initializers((GenericApplicationContext context) ->
                        context.registerBean(NodeCustomizer.class, () -> dataSource));

        try (var context = run(
                application,
                POSTGRESQL,
                "--muster.discovery.method=file",
                "--muster.discovery.file=members.txt",
                "--spring.datasource.url=" + url,
                "--muster.persistence.postgresql.url=" + url)) {
            assertThat(sell(context)).isEqualTo(1);
            assertThat(context.getBean(Node.class).settings().storage().store()).isEqualTo(Store.SQLITE);
        }

        assertThat(hasMusterSchema(url)).isFalse();
    }

    @Test
    void the_url_of_another_database_is_rejected_without_its_password(CapturedOutput output) {
        assertThatException().isThrownBy(() -> run(application(), POSTGRESQL, MYSQL));

        assertThat(output)
                .contains("Muster did not start", "spring.datasource.url starts with jdbc:mysql: instead of")
                .doesNotContain("hunter2");
    }

    @Test
    void a_missing_url_is_reported_with_the_places_to_set_it(CapturedOutput output) {
        assertThatException().isThrownBy(() -> run(application(), POSTGRESQL));

        assertThat(output).contains("muster.persistence.postgresql.url is not set", "neither spring.datasource.url");
    }

    @Test
    void the_node_does_not_choose_between_two_connection_details_beans(CapturedOutput output) {
        SpringApplicationBuilder application = application().initializers((GenericApplicationContext context) -> {
            addConnectionDetails(context, "orders", "jdbc:h2:mem:orders");
            addConnectionDetails(context, "reports", "jdbc:h2:mem:reports");
        });

        assertThatException().isThrownBy(() -> run(application, POSTGRESQL));

        assertThat(output).contains("several JdbcConnectionDetails beans, [orders, reports]");
    }

    private static SpringApplicationBuilder application(Class<?>... sources) {
        return new SpringApplicationBuilder(Application.class).sources(sources).web(WebApplicationType.NONE);
    }

    private ConfigurableApplicationContext run(SpringApplicationBuilder application, String... arguments) {
        return application
                .properties(Map.of("muster.data", directory.toString()))
                .run(arguments);
    }

    private static long sell(ConfigurableApplicationContext context) {
        return context.getBean(Node.class).entity(Till.class, "front").await(new Till.Sell());
    }

    private static String createDatabase() {
        PostgresqlServer.unavailableReason().ifPresent(Assumptions::abort);
        return PostgresqlServer.shared().createDatabase();
    }

    private static String withoutCredentials(String url) {
        return url.substring(0, url.indexOf('?'));
    }

    private static JdbcTemplate jdbc(String url) {
        return new JdbcTemplate(new DriverManagerDataSource(url));
    }

    private static Boolean hasMusterSchema(String url) {
        return jdbc(url).queryForObject("SELECT to_regnamespace('muster') IS NOT NULL", Boolean.class);
    }

    /** Registers a proxy, because the interface is in different packages in Spring Boot 4 and 3. */
    private static void addConnectionDetails(GenericApplicationContext context, String name, String url) {
        Class<?> type = Stream.of("jdbc.autoconfigure", "autoconfigure.jdbc")
                .map(part -> "org.springframework.boot." + part + ".JdbcConnectionDetails")
                .filter(candidate -> ClassUtils.isPresent(candidate, null))
                .map(candidate -> ClassUtils.resolveClassName(candidate, null))
                .findFirst()
                .orElseThrow();
        Object details = Proxy.newProxyInstance(
                type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> switch (method.getName()) {
                    case "getJdbcUrl" -> url;
                    case "hashCode" -> name.hashCode();
                    default -> null;
                });
        context.getBeanFactory().registerSingleton(name, details);
    }

    @ImportAutoConfiguration(MusterAutoConfiguration.class)
    static class Application {
        @Bean
        @Scope("prototype")
        Till till() {
            return new Till();
        }
    }

    @EnableAutoConfiguration
    static class Jdbc {}

    @AutoConfigureTestNode
    static class Isolated {}

    /** The application's beans are created before those of auto-configurations, such as the migration. */
    static class EarlyNodeUser {
        @Bean
        String clusterName(Node node) {
            return node.settings().clusterName();
        }
    }

    public static final class Till extends DurableEntity<Till, Long> {
        public sealed interface Command<R> extends Request<Till, R> permits Sell {}

        public record Sell() implements Command<Long> {}

        public Till() {
            super(0L);
            on(Sell.class, sell -> save(state() + 1).thenReply(sold -> sold));
        }
    }
}
