package dev.muster.sharding.explore;

/**
 * A grace period in progress, with the threads that were inside the gate when it began and have not yet left. The real
 * gate may take longer but never less, so the model lets the period end at any time after those threads have left.
 *
 * @param inside one bit for each thread
 * @param turn the route's grace period id, or 0 if the stopping owner actor is waiting
 */
record GracePeriod(int node, long inside, int turn) {
    static GracePeriod ofRoute(int node, long inside, int turn) {
        return new GracePeriod(node, inside, turn);
    }

    static GracePeriod ofStop(int node, long inside) {
        return new GracePeriod(node, inside, 0);
    }

    boolean isOfStop() {
        return turn == 0;
    }

    GracePeriod without(int agent) {
        return new GracePeriod(node, inside & ~(1L << agent), turn);
    }
}
