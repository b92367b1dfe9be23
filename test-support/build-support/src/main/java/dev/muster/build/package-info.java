/** Support for Muster's own build. It is on the test class path of every module and is not published. */
@NullMarked
package dev.muster.build;

import org.jspecify.annotations.NullMarked;
