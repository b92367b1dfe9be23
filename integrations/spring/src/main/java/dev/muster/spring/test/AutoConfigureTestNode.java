package dev.muster.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;

/**
 * Runs the node of a test, such as a {@code @SpringBootTest}, as an isolated single-node cluster.
 *
 * <p>The node listens on a free loopback port and stores its data in an empty SQLite journal in a temporary directory,
 * which is deleted when the test context closes. The application's settings for the cluster name, addresses, discovery,
 * downing strategy, profile, TLS, web port, token and store are overridden. Its other settings still apply.
 *
 * <p>Use {@link MusterTest} to test entities without the rest of the application.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ImportAutoConfiguration(TestNode.class)
public @interface AutoConfigureTestNode {}
