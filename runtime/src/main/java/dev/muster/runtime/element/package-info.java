/** Lets replicated data encode its elements with the entity codec. */
@NullMarked
package dev.muster.runtime.element;

import org.jspecify.annotations.NullMarked;
