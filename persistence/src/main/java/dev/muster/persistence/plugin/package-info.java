/**
 * The Pekko Persistence plugins, which work with any {@link dev.muster.membership.store.Store}, and the tracking of
 * fences and lost writes.
 */
@NullMarked
package dev.muster.persistence.plugin;

import org.jspecify.annotations.NullMarked;
