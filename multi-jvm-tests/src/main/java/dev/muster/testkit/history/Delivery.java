package dev.muster.testkit.history;

/** The delivery guarantee between a sender and a receiver. */
public enum Delivery {
    /** A message never arrives twice. */
    AT_MOST_ONCE,
    /** A message may arrive more than once. Only its first arrival is checked for order. */
    AT_LEAST_ONCE
}
