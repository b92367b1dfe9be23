/**
 * The HTTP API through which callers outside the cluster send requests to entities. Start with
 * {@link dev.muster.runtime.api.Api}.
 */
@NullMarked
package dev.muster.runtime.api;

import org.jspecify.annotations.NullMarked;
