/** Reads the files of compiled classes. */
@Internal
@NullMarked
package dev.muster.entityapi.classfile;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
