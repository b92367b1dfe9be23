/**
 * Generates many workflows that compete for one rate limit, and runs them under all faults and across releases that
 * change the rate. {@code CallWindows} judges at the service that no period gets too many calls. The service also
 * checks that it gets the pauses that it asks for, and every workflow must finish without a step failing for having
 * waited.
 */
package dev.muster.runtime.generator.limits;
