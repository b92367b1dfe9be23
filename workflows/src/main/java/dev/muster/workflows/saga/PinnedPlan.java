package dev.muster.workflows.saga;

import dev.muster.sharding.Wire;
import java.util.List;

/**
 * An earlier version of the plan. The component names are part of the storage format.
 *
 * @param tags the calls that were first attempted with it
 * @param bytes the encoded plan if it is the newest pinned one, and otherwise its difference from the next newer one
 */
@Wire("Workflow.PinnedPlan")
@SuppressWarnings("ArrayRecordComponent") // The bytes are never changed.
public record PinnedPlan(List<String> tags, byte[] bytes) {}
