package dev.muster.spring.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.springframework.boot.autoconfigure.ImportAutoConfiguration;

/**
 * Makes the node of a test, such as a {@code @SpringBootTest}, a cluster of its own: on a free port of loopback, with an empty journal in a temporary folder
 * that goes with the test's context. Addresses, seeds, keys and the store of the application do not count.
 */
@Documented
@Inherited
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ImportAutoConfiguration(TestNode.class)
public @interface AutoConfigureTestNode {}
