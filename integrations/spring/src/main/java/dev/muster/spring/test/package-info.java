/** Annotations that start an isolated Muster node in Spring Boot tests. */
@NullMarked
package dev.muster.spring.test;

import org.jspecify.annotations.NullMarked;
