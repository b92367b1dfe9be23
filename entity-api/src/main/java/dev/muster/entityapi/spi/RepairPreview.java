package dev.muster.entityapi.spi;

import dev.muster.sharding.Wire;

/** What each repair of a workflow's current step would do, for an operator. A text is empty if it does not apply. */
@Wire("Workflow.RepairPreview")
public record RepairPreview(String skip, String undo, String undoAssumingNoEffect) {}
