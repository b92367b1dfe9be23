package dev.muster.entityapi.spi;

/** The content of a {@code WorkflowAction}, which only the {@link ActionFactory} creates. */
public interface DeclaredAction {}
