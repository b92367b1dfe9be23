/** A node in a Spring Boot application: its entities are beans, and it starts and stops with the application. */
@NullMarked
package dev.muster.spring;

import org.jspecify.annotations.NullMarked;
