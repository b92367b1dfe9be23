/** Maps Spring Boot properties to node settings, and generates the metadata for completing them in an IDE. */
@NullMarked
package dev.muster.spring.settings;

import org.jspecify.annotations.NullMarked;
