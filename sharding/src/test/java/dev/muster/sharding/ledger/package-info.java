/**
 * The ledger simulation. A {@code Deployment} changes a simulated cluster while its {@code Workload} keeps sending. The
 * {@code Ledger} records what becomes of each request, and the {@code Oracle} checks it against the manual's promises.
 */
package dev.muster.sharding.ledger;
