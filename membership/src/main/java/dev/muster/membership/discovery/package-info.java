/**
 * Discovers contact points from a fixed list, a DNS name or a file, and reconciles different spellings of the same
 * address.
 */
@NullMarked
package dev.muster.membership.discovery;

import org.jspecify.annotations.NullMarked;
