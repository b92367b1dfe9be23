package dev.muster.docs;

import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import javax.tools.SimpleJavaFileObject;

/** A compilation unit that is assembled from examples, and remembers where each of its lines came from. */
final class ExampleSource extends SimpleJavaFileObject {
    private final List<String> lines = new ArrayList<>();
    private final List<String> origins = new ArrayList<>();
    private String origin;

    ExampleSource(String packageName, String file, int line) {
        super(URI.create("example:///" + file + "/" + line + ".java"), Kind.SOURCE);
        origin = file + ":" + line;
        add("package " + packageName + ";");
    }

    void add(JavaText text) {
        int line = text.line();
        for (String code : text.code().lines().toList()) {
            origin = text.file() + ":" + line++;
            add(code);
        }
    }

    /** Adds a generated line. An error in it is reported at the line before it. */
    void add(String code) {
        lines.add(code);
        origins.add(origin);
    }

    /** Returns the file and line from which a line of this unit came. */
    String originOf(long line) {
        return origins.get((int) Math.max(1, Math.min(line, origins.size())) - 1);
    }

    @Override
    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
        return String.join("\n", lines);
    }

    /** One unit may declare several public types. */
    @Override
    public boolean isNameCompatible(String simpleName, Kind kind) {
        return !simpleName.endsWith("-info");
    }
}
