package dev.muster.docs;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Lines of Java from a page or a context file, and the place where they begin. */
record JavaText(String file, int line, String code) {
    private static final Pattern LITERAL_OR_COMMENT = Pattern.compile(
            "(?s)(\"\"\".*?\"\"\"|\"(?:[^\"\\\\\n]++|\\\\.)*+\"|'(?:[^'\\\\]|\\\\.)')|//[^\n]*|/\\*.*?\\*/");
    private static final String ANNOTATIONS = "(?:@[\\w.]+\\s*(?:\\((?:[^()]++|\\([^()]*\\))*+\\))?\\s*)*";
    private static final Pattern TYPE = Pattern.compile(ANNOTATIONS
            + "(?:(?:public|abstract|final|sealed|non-sealed)\\s+)*(?:class|interface|record|enum)\\s+(\\w+)");
    private static final Pattern MEMBER = Pattern.compile("@|(?:public|protected|private|static)\\s"
            + "|(?!(?:new|return|throw|assert)\\b)[\\w.<][\\w.<>\\[\\]?, ]*\\s\\w+\\(");
    private static final Pattern IMPORT = Pattern.compile("import\\s+(?:static\\s+)?([\\w.*]+);");

    static String withoutComments(String code) {
        return LITERAL_OR_COMMENT
                .matcher(code)
                .replaceAll(match -> match.group(1) == null ? "" : Matcher.quoteReplacement(match.group()));
    }

    /** Splits the text into its outermost declarations and statements. Each of them must end its last line. */
    List<JavaText> parts() {
        List<String> lines = code.lines().toList();
        List<String> skeleton = skeleton().lines().map(String::strip).toList();
        List<JavaText> parts = new ArrayList<>();
        int start = 0;
        int depth = 0;
        for (int index = 0; index < skeleton.size(); index++) {
            String text = skeleton.get(index);
            depth += text.replaceAll("[^({]", "").length()
                    - text.replaceAll("[^)}]", "").length();
            if (index == skeleton.size() - 1 || (depth == 0 && (text.endsWith(";") || text.endsWith("}")))) {
                parts.add(new JavaText(file, line + start, String.join("\n", lines.subList(start, index + 1))));
                start = index + 1;
            }
        }
        return parts.stream().filter(part -> !part.skeleton().isBlank()).toList();
    }

    boolean isPackage() {
        return skeleton().strip().startsWith("package ");
    }

    /** Returns the imported name, if this part is an import. */
    Optional<String> importedName() {
        return leading(IMPORT);
    }

    /** Returns the name of the type, if this part declares one that could be at the top level. */
    Optional<String> typeName() {
        return leading(TYPE);
    }

    /** Returns whether this part is a type, a method or a field. Only a modifier tells a field from a variable. */
    boolean isMember() {
        return typeName().isPresent() || MEMBER.matcher(skeleton().strip()).lookingAt();
    }

    private Optional<String> leading(Pattern pattern) {
        Matcher matcher = pattern.matcher(skeleton().strip());
        return matcher.lookingAt() ? Optional.of(matcher.group(1)) : Optional.empty();
    }

    /** Returns the code without literals and comments, but with the same line numbers. */
    private String skeleton() {
        return LITERAL_OR_COMMENT
                .matcher(code)
                .replaceAll(match -> match.group().replaceAll("[^\n]", ""));
    }
}
