/**
 * A node's built-in web server: routes, server-sent events, and the limits that protect the node from misbehaving
 * clients.
 */
@NullMarked
package dev.muster.runtime.web;

import org.jspecify.annotations.NullMarked;
