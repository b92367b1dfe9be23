/** Tests that the public API stays backward compatible. */
@NullMarked
package dev.muster.api;

import org.jspecify.annotations.NullMarked;
