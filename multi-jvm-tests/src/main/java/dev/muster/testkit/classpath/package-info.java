/** Builds the class path of forked JVMs: packs directories into jars and puts the classes of another release first. */
@Internal
@NullMarked
package dev.muster.testkit.classpath;

import dev.muster.membership.marker.Internal;
import org.jspecify.annotations.NullMarked;
