package dev.muster.sharding;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.sharding.classfile.CodeDigest;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CodeDigestTest {
    @TempDir
    Path directory;

    @Test
    void changes_with_a_class_that_a_lambda_reaches_in_another_package_of_the_application() throws Exception {
        assertThat(digestOfLambda(2, 1, 1)).isNotEqualTo(digestOfLambda(1, 1, 1));
    }

    @Test
    void ignores_libraries_and_classes_that_are_out_of_reach() throws Exception {
        assertThat(digestOfLambda(1, 2, 2)).isEqualTo(digestOfLambda(1, 1, 1));
    }

    private byte[] digestOfLambda(int tax, int libraryValue, int unusedValue) throws Exception {
        Path classes = Files.createTempDirectory(directory, "release");
        String value = "package %s; public class %s { public static int get() { return %s; } }";
        int status = ToolProvider.getSystemJavaCompiler()
                .run(
                        null,
                        null,
                        null,
                        "-proc:none",
                        "-d",
                        classes.toString(),
                        write(
                                "Rows",
                                "package com.acme.shop; public class Rows { public static final Runnable ROW = () -> Price.get(); }"),
                        write(
                                "Price",
                                value.formatted(
                                        "com.acme.shop", "Price", "com.acme.util.Tax.get() + org.other.Library.get()")),
                        write("Tax", value.formatted("com.acme.util", "Tax", tax)),
                        write("Library", value.formatted("org.other", "Library", libraryValue)),
                        write("Unused", value.formatted("com.acme.shop", "Unused", unusedValue)));
        assertThat(status).isZero();
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
            Object lambda =
                    loader.loadClass("com.acme.shop.Rows").getField("ROW").get(null);
            return CodeDigest.of(List.of(lambda.getClass(), String.class));
        }
    }

    private String write(String className, String source) throws Exception {
        return Files.writeString(directory.resolve(className + ".java"), source).toString();
    }
}
