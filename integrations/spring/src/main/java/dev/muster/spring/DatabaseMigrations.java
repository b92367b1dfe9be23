package dev.muster.spring;

import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.sql.init.dependency.DatabaseInitializerDetector;
import org.springframework.core.env.Environment;
import org.springframework.core.io.support.SpringFactoriesLoader;
import org.springframework.core.io.support.SpringFactoriesLoader.ArgumentResolver;
import org.springframework.util.ClassUtils;

/**
 * Runs the application's database initializers, such as Flyway, Liquibase and {@code schema.sql}, by creating their
 * beans. {@code @DependsOnDatabaseInitialization} would do the same, but for every store, and so would change the
 * startup order of applications that do not use PostgreSQL for Muster.
 */
final class DatabaseMigrations {
    /** Optional in Spring Boot 4, where it comes with the modules for JDBC, Flyway and Liquibase. */
    private static final String DETECTOR_CLASS =
            "org.springframework.boot.sql.init.dependency.DatabaseInitializerDetector";

    private DatabaseMigrations() {}

    /** Blocks until all initializers have finished. Those that have already run do not run again. */
    static void run(ConfigurableListableBeanFactory beanFactory, Environment environment) {
        if (!ClassUtils.isPresent(DETECTOR_CLASS, DatabaseMigrations.class.getClassLoader())) {
            return;
        }
        for (DatabaseInitializerDetector detector : SpringFactoriesLoader.forDefaultResourceLocation(
                        beanFactory.getBeanClassLoader())
                .load(DatabaseInitializerDetector.class, ArgumentResolver.of(Environment.class, environment))) {
            detector.detect(beanFactory).forEach(beanFactory::getBean);
        }
    }
}
