package dev.muster.runtime.view;

import dev.muster.runtime.Node;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;

@Tag("real-time")
class SqliteViewsTest extends NodeViewsContract {
    @TempDir
    private Path data;

    @Override
    Node.Builder withStore(Node.Builder builder) {
        return builder.data(data);
    }
}
