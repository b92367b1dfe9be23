/** Builds the class path of forked JVMs: packs directories into jars and puts the classes of another release first. */
@NullMarked
package dev.muster.testkit.classpath;

import org.jspecify.annotations.NullMarked;
