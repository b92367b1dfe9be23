/**
 * Generates callers on all nodes, including paused and replaced ones, and checks what depends on a single owner: no
 * read is stale, and the holders of a lock never overlap. The checks use only what callers can observe.
 */
package dev.muster.runtime.generator.ownership;
