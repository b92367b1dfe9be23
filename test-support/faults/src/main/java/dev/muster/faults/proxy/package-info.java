/**
 * A faulty network whose TCP connections pass through a proxy in this JVM, which can delay, throttle, block, corrupt
 * and reset them. It is modeled on Toxiproxy (Shopify, 2014), but faults apply to a direction between two nodes. It
 * requires no privileges.
 */
@Internal
@NullMarked
package dev.muster.faults.proxy;

import dev.muster.faults.marker.Internal;
import org.jspecify.annotations.NullMarked;
