/** Serves the HTTP API on a port of the node's own. This is the only package of the runtime that uses Netty. */
@NullMarked
package dev.muster.runtime.api.server;

import org.jspecify.annotations.NullMarked;
