/**
 * The implementation behind {@code Node}: the application's declarations, the running components, and their metrics and
 * HTTP routes.
 */
@NullMarked
package dev.muster.runtime.node;

import org.jspecify.annotations.NullMarked;
