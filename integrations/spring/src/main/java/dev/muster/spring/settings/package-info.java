/** Maps Spring Boot properties to node settings, and generates the metadata for completing them in an IDE. */
@Internal
@NullMarked
package dev.muster.spring.settings;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
