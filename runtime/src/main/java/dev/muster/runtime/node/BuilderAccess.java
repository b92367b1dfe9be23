package dev.muster.runtime.node;

import dev.muster.runtime.Node;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets Muster's other modules read and change what has been declared on a builder, without making that public API.
 * {@link Node.Builder} installs the accessor when it is loaded.
 */
public final class BuilderAccess {
    private static volatile @Nullable Function<Node.Builder, NodeDeclarations> accessor;

    private static volatile @Nullable Consumer<Node.Builder> viewDatabaseRemover;

    private BuilderAccess() {}

    public static void install(Function<Node.Builder, NodeDeclarations> getter, Consumer<Node.Builder> remover) {
        accessor = getter;
        viewDatabaseRemover = remover;
    }

    /** Reverses {@link Node.Builder#viewDatabase}, for a test that replaces the application's store. */
    public static void removeViewDatabase(Node.Builder builder) {
        Objects.requireNonNull(viewDatabaseRemover).accept(builder);
    }

    public static NodeDeclarations declarationsOf(Node.Builder builder) {
        return Objects.requireNonNull(accessor).apply(builder);
    }
}
