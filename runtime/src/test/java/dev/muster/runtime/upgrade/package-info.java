/**
 * Opens stores that released commits of Muster wrote. The stores are checked in as resources of this package, and
 * {@code runtime/src/test/sh/write-released-stores} writes them again. A store of SQLite is a zip of its
 * files, one of PostgreSQL is a dump, and a keyspace of Cassandra is a CQL script with a dump of its views. A store with
 * {@code crashed} in its name was left by a node that was killed.
 *
 * <p>The stores contain the names and fields of this package's entities, requests and events, so those must not change.
 * Each {@code StoreContent} also runs on the commits that write it, so it may use only their API.
 */
package dev.muster.runtime.upgrade;
