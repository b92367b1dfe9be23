package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;

/**
 * The stored link from a child workflow to its parent. The component names are part of the storage format.
 *
 * @param depth the number of ancestors
 * @param isUndoRequested whether the parent has asked the child to compensate
 * @param isReleased whether the parent no longer needs the child, which may then be erased
 */
@Wire("Workflow.Parent")
public record ParentLink(String type, String id, int depth, boolean isUndoRequested, boolean isReleased) {
    public ParentLink withUndoRequested() {
        return new ParentLink(type, id, depth, true, isReleased);
    }

    public ParentLink released() {
        return new ParentLink(type, id, depth, isUndoRequested, true);
    }
}
