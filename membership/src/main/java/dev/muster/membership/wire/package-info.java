/**
 * Versioned binary frames with bounded sizes, and their transport over Artery's control stream. Every module that
 * communicates with other nodes uses this package.
 */
@NullMarked
package dev.muster.membership.wire;

import org.jspecify.annotations.NullMarked;
