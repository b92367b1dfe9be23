/** Reads what a compiled class refers to. */
@Internal
@NullMarked
package dev.muster.entityapi.classfile;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
