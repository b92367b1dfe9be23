package dev.muster.spring;

import static dev.muster.persistence.postgresql.connection.PostgresqlSettings.ROOT;

import dev.muster.runtime.StartFailure;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/**
 * The connection details of the application's own database. The node takes these instead of the {@code DataSource},
 * because it holds its connections permanently and must not wait for a pool that requests have exhausted.
 *
 * @param source where the details come from, for messages
 * @param user empty if the application sets none; the same applies to {@code password}
 */
record ApplicationDatabase(String source, String url, String user, String password) {
    /** The interface is optional, and is in different packages in Spring Boot 4 and 3. */
    private static final List<String> CONNECTION_DETAILS_CLASSES = List.of(
            "org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails",
            "org.springframework.boot.autoconfigure.jdbc.JdbcConnectionDetails");

    private static final String TEST_DATABASE_CLASS = "TestDatabaseAutoConfiguration$EmbeddedDataSourceFactoryBean";
    private static final Pattern URL_SCHEME = Pattern.compile("jdbc:[\\w-]+:");
    private static final String PREFIX = "muster.store is postgresql and " + ROOT + ".url is not set, but ";

    /**
     * Reads the {@code JdbcConnectionDetails} bean, or {@code spring.datasource.*} if there is none.
     *
     * @throws StartFailure if they do not name one PostgreSQL database, or if a test has replaced that database
     */
    static ApplicationDatabase find(ConfigurableListableBeanFactory beanFactory, Environment environment) {
        requireNoTestDatabase(beanFactory);
        ApplicationDatabase database = read(beanFactory, environment);
        if (database.url.isEmpty()) {
            throw new StartFailure(PREFIX + "the application has neither spring.datasource.url nor a"
                    + " JdbcConnectionDetails bean with a URL; set one of them");
        }
        if (!database.url.startsWith("jdbc:postgresql:")) {
            // The rest of the URL may contain a password.
            Matcher scheme = URL_SCHEME.matcher(database.url);
            throw new StartFailure(PREFIX + "the URL in " + database.source + " starts with "
                    + (scheme.lookingAt() ? scheme.group() : "something else") + " instead of jdbc:postgresql:; set "
                    + ROOT + ".url, or use @AutoConfigureTestNode in a test");
        }
        return database;
    }

    /** {@code @AutoConfigureTestDatabase} replaces only the data source, so the details still lead to the real one. */
    private static void requireNoTestDatabase(ConfigurableListableBeanFactory beanFactory) {
        if (Stream.of(beanFactory.getBeanDefinitionNames())
                .map(name -> beanFactory.getBeanDefinition(name).getBeanClassName())
                .anyMatch(type -> type != null && type.endsWith(TEST_DATABASE_CLASS))) {
            throw new StartFailure(PREFIX + "this test has replaced the application's database with an embedded one;"
                    + " add @AutoConfigureTestNode, so that the node does not use the real database either");
        }
    }

    private static ApplicationDatabase read(ConfigurableListableBeanFactory beanFactory, Environment environment) {
        ClassLoader loader = beanFactory.getBeanClassLoader();
        for (String name : CONNECTION_DETAILS_CLASSES) {
            if (ClassUtils.isPresent(name, loader)) {
                Class<?> type = ClassUtils.resolveClassName(name, loader);
                if (beanFactory.getBeanProvider(type).stream().findAny().isPresent()) {
                    return readBean(beanFactory, type);
                }
            }
        }
        Binder binder = Binder.get(environment);
        return new ApplicationDatabase(
                "spring.datasource.url",
                binder.bind("spring.datasource.url", String.class).orElse("").strip(),
                binder.bind("spring.datasource.username", String.class).orElse(""),
                binder.bind("spring.datasource.password", String.class).orElse(""));
    }

    private static ApplicationDatabase readBean(ConfigurableListableBeanFactory beanFactory, Class<?> type) {
        Object details;
        try {
            details = beanFactory.getBean(type);
        } catch (NoUniqueBeanDefinitionException e) {
            throw new StartFailure(
                    PREFIX + "the application has several JdbcConnectionDetails beans, " + e.getBeanNamesFound()
                            + "; mark one as @Primary, or set the URL",
                    e);
        }
        return new ApplicationDatabase(
                "spring.datasource.url or the JdbcConnectionDetails bean",
                invoke(type, details, "getJdbcUrl").strip(),
                invoke(type, details, "getUsername"),
                invoke(type, details, "getPassword"));
    }

    private static String invoke(Class<?> type, Object details, String getter) {
        Method method = Objects.requireNonNull(ReflectionUtils.findMethod(type, getter));
        return Objects.toString(ReflectionUtils.invokeMethod(method, details), "");
    }

    /** Omits the URL and the credentials. */
    @Override
    public String toString() {
        return "the database in " + source;
    }
}
