/** Helps the tests of several modules to provoke races. */
@NullMarked
package dev.muster.build.threads;

import org.jspecify.annotations.NullMarked;
