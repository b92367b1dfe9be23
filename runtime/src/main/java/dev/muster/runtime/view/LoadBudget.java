package dev.muster.runtime.view;

/**
 * What a view may use for loading entities. The limiters are shared by all views of the node.
 *
 * @param heapBytes applies separately to the states that the view keeps, and to those that it is loading
 * @param maxLoads how many loads the view may run, including blocked ones
 */
record LoadBudget(long heapBytes, int maxLoads, LoadLimiter changes, LoadLimiter background) {
    private static final long NODE_HEAP_BYTES = 32 << 20;
    private static final int NODE_LOADS = 256;
    private static final int MIN_VIEW_LOADS = 16;

    static LoadBudget sharedBy(int viewCount) {
        int parts = Math.max(1, viewCount);
        return new LoadBudget(
                NODE_HEAP_BYTES / parts,
                Math.max(MIN_VIEW_LOADS, NODE_LOADS / parts),
                LoadLimiter.forChanges(),
                LoadLimiter.forBackground());
    }

    LoadLimiter limiterOf(ChangeQueue.Lane lane) {
        return lane == ChangeQueue.Lane.CHANGES ? changes : background;
    }
}
