package dev.muster.runtime.node;

import dev.muster.runtime.Node;
import dev.muster.runtime.view.ViewDeclarations;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets Muster's other modules read and change what has been declared on a builder, without making that public API.
 * {@link Node.Builder} installs the accessor when it is loaded.
 */
public final class BuilderAccess {
    private static volatile @Nullable Function<Node.Builder, NodeDeclarations> accessor;

    private static volatile @Nullable BiConsumer<Node.Builder, NodeDeclarations> mutator;

    private BuilderAccess() {}

    public static void install(
            Function<Node.Builder, NodeDeclarations> getter, BiConsumer<Node.Builder, NodeDeclarations> setter) {
        accessor = getter;
        mutator = setter;
    }

    /** Reverses {@link Node.Builder#viewDatabase}, for a test that replaces the application's store. */
    public static void removeViewDatabase(Node.Builder builder) {
        NodeDeclarations declarations = declarationsOf(builder);
        Objects.requireNonNull(mutator)
                .accept(
                        builder,
                        declarations.withViews(
                                new ViewDeclarations(declarations.views().definitions(), null)));
    }

    public static NodeDeclarations declarationsOf(Node.Builder builder) {
        return Objects.requireNonNull(accessor).apply(builder);
    }
}
