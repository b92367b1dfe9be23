/** A node for tests of a Spring Boot application. */
@NullMarked
package dev.muster.spring.test;

import org.jspecify.annotations.NullMarked;
