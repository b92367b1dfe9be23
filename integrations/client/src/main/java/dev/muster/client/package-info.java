/**
 * Calls entities from outside the cluster, through the HTTP API of its nodes. Start at
 * {@link dev.muster.client.MusterClient}.
 */
@NullMarked
package dev.muster.client;

import org.jspecify.annotations.NullMarked;
