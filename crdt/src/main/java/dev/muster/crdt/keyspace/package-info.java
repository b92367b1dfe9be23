/** The replicated data of one node as its threads share them: shards, the keys in use, and their listeners. */
@NullMarked
package dev.muster.crdt.keyspace;

import org.jspecify.annotations.NullMarked;
