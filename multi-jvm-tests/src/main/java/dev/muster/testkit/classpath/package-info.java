/** The class path of a forked JVM: folders packed into jars, and the classes of another release before them. */
@NullMarked
package dev.muster.testkit.classpath;

import org.jspecify.annotations.NullMarked;
