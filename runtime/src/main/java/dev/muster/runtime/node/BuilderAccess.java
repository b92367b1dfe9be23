package dev.muster.runtime.node;

import dev.muster.runtime.Node;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Lets Muster's other modules read what has been declared on a builder, without making that public API.
 * {@link Node.Builder} installs the accessor when it is loaded.
 */
public final class BuilderAccess {
    private static volatile @Nullable Function<Node.Builder, NodeDeclarations> accessor;

    private BuilderAccess() {}

    public static void install(Function<Node.Builder, NodeDeclarations> declarations) {
        accessor = declarations;
    }

    public static NodeDeclarations declarationsOf(Node.Builder builder) {
        return Objects.requireNonNull(accessor).apply(builder);
    }
}
