/**
 * Opens stores that released commits of Muster wrote. The stores are checked in as resources of this package, and
 * {@code runtime/src/test/sh/write-released-stores} writes them again.
 *
 * <p>The stores contain the names and fields of this package's entities, requests and events, so those must not change.
 * Each {@code StoreContent} also runs on the commits that write it, so it may use only their API.
 */
package dev.muster.runtime.upgrade;
