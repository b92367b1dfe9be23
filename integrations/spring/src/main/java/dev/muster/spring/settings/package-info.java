/** The settings of a node as properties of Spring Boot. */
@NullMarked
package dev.muster.spring.settings;

import org.jspecify.annotations.NullMarked;
