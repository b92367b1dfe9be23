package dev.muster.entities.behavior;

/** Marks an entity that sends messages on behalf of a consumer, and has no handlers for their outcomes. */
public interface MessageForwarder {}
