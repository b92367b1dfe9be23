package dev.muster.testkit;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test method of a {@link ClusterTest} once in each network mode, or in each mode listed in
 * {@link ClusterTest#network}. Use it instead of {@code @Test}. The test must declare at least one network fault. Modes
 * that are unavailable on this machine or do not support the declared faults are skipped with the reason.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith({ClusterExtension.class, EveryNetworkInvocations.class})
public @interface EveryNetwork {}
