package dev.muster.sharding.bridge.startup;

import static org.assertj.core.api.Assertions.assertThat;

import dev.muster.entityapi.protocol.TypeProtocol;
import dev.muster.sharding.EntityType;
import dev.muster.sharding.TestProtocols;
import java.io.IOException;
import java.lang.reflect.Field;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;

/** Compiles one release of a wallet for each form of the record {@code Money} and each place where it is stored. */
final class GeneratedReleases {
    /** Any two forms differ by one or more of the changes in the manual. */
    private static final List<Form> FORMS = List.of(
            new Form("Money()", ""),
            new Form("Money(int cents)", "5", "0"),
            new Form("Money(long cents)", "5", "(1L << 60) + 1"),
            new Form("Money(double cents)", "5", "2.5"),
            new Form("Money(Optional<Long> cents)", "Optional.of(5L)", "Optional.empty()"),
            new Form("Money(String cents)", "\"five\""),
            new Form("Money(UUID cents)", "new UUID(1, 2)"),
            new Form("Money(List<Integer> cents)", "List.of(5)", "List.of(5, 5)"),
            new Form("Money(Set<Long> cents)", "Set.of(5L)"),
            new Form("Money(Few cents)", "Few.ONE"),
            new Form("Money(More cents)", "More.ONE", "More.TWO"),
            new Form("Money(Coin cents)", "Metal.GOLD"),
            new Form("Money(int amount)", "7"),
            new Form("Money(long amount)", "7"),
            new Form("Money(@Wire(\"cents\") long amount)", "7"),
            new Form("Money(@Wire(\"cent\") long amount)", "7"),
            new Form("@Wire(dropped = \"cents\") Money(long amount)", "7"),
            new Form("Money(Map<Integer, Few> cents)", "Map.of(5, Few.ONE)"),
            new Form("Money(Map<Long, More> cents)", "Map.of(5L, More.TWO)", "Map.of(1L << 40, More.ONE)"),
            new Form("Money(java.time.Duration cents)", "java.time.Duration.ofSeconds(5)"),
            new Form("Money(int cents, long amount)", "5, 7"),
            new Form("Money(int cents, String amount)", "5, \"seven\"", "5, null", "6, null"),
            new Form("Money(int cents, Fee fee)", "5, new Fee(1)", "0, new Fee(1)"),
            new Form("Money(FeeWithCents fee)", "new FeeWithCents(1, 5)", "new FeeWithCents(1, 0)"),
            new Form("@Wire(\"Cash\") Money(int cents)", "5"));

    private static final String SHARED = """
            import dev.muster.sharding.*;
            import java.util.*;
            enum Few { ONE }
            enum More { ONE {}, TWO }
            sealed interface Coin {}
            enum Metal implements Coin { GOLD }
            record Fee(int tax) {}
            record FeeWithCents(int tax, int cents) {}
            record Box<T>(T content) {}
            """;

    private static final String RELEASE = """
            @Wire("Wallet") class SELF extends %s {
                %s
                %s
                SELF() { %s }
                static Object wrap(Money money) { return %s; }
                static final Object TYPE = EntityType.of(SELF.class, SELF::new);
                static final Object VALUES = List.of(%s);
            }
            """;

    private record Form(String declaration, List<String> arguments) {
        Form(String declaration, String... arguments) {
            this(declaration, List.of(arguments));
        }
    }

    /** Where the record is stored. */
    enum Place {
        EVENT(true, "Money", "", "", "money"),
        NESTED(
                true,
                "Paid",
                "record Paid(Map<String, List<Money>> all) {}",
                "",
                "new Paid(Map.of(\"a\", List.of(money)))"),
        GENERIC(
                true,
                "Boxed",
                "record Boxed(Box<Money> box, Box<Boolean> flag) {}",
                "",
                "new Boxed(new Box<>(money), new Box<>(true))"),
        ELEMENT(
                true,
                "Held",
                "record Held(Set<Money> all) {}",
                "",
                "new Held(new LinkedHashSet<>(List.of(money, new Money(FIRST))))"),
        RETIRED_EVENT(
                true, "Next", "record Next(Money money) {}", "upcast(Money.class, Next::new);", "new Next(money)"),
        /** The record is also part of a request, and its reply. */
        STATE(
                false,
                "Money",
                "record Pay(Money money) implements Request<SELF, Money> {}",
                "on(Pay.class, pay -> reply(pay.money()));",
                "money"),
        STATE_VERSION(
                false,
                "Next",
                "@Wire(version = 2) record Next(Money money) {}",
                "upcastState(Money.class, Next::new); downcastState(Money.class, Next::money);",
                "new Next(money)");

        private final boolean isEvent;
        private final String storedType;
        private final String declarations;
        private final String conversions;
        private final String wrapping;

        Place(boolean isEvent, String storedType, String declarations, String conversions, String wrapping) {
            this.isEvent = isEvent;
            this.storedType = storedType;
            this.declarations = declarations;
            this.conversions = conversions;
            this.wrapping = wrapping;
        }

        private String sourceOf(Form form) {
            String stored = "SELF." + storedType;
            return RELEASE.formatted(
                    isEvent ? "EventSourcedEntity<SELF, Long, " + stored + ">" : "DurableEntity<SELF, " + stored + ">",
                    form.declaration().replace("Money(", "record Money(") + " {} " + declarations,
                    isEvent ? "protected Long apply(Long sum, " + stored + " event) { return sum; }" : "",
                    (isEvent ? "super(0L);" : "super((" + stored + ") ((List<?>) VALUES).get(0));") + conversions,
                    wrapping.replace("FIRST", form.arguments().get(0)),
                    form.arguments().stream()
                            .map(arguments -> "wrap(new Money(" + arguments + "))")
                            .collect(Collectors.joining(", ")));
        }
    }

    /** A release, and the events or states that it may store. */
    record Release(Place place, String form, TypeProtocol protocol, List<?> values) {
        @Override
        public String toString() {
            return place + " " + form;
        }
    }

    private GeneratedReleases() {}

    static List<Release> compileInto(Path folder) throws IOException, ReflectiveOperationException {
        StringBuilder source = new StringBuilder(SHARED);
        for (Place place : Place.values()) {
            FORMS.forEach(form -> source.append(place.sourceOf(form).replace("SELF", classNameOf(place, form))));
        }
        Path file = Files.writeString(folder.resolve("Releases.java"), source);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString()))
                .isZero();
        ClassLoader loader =
                new URLClassLoader(new URL[] {folder.toUri().toURL()}, GeneratedReleases.class.getClassLoader());
        List<Release> releases = new ArrayList<>();
        for (Place place : Place.values()) {
            for (Form form : FORMS) {
                Class<?> wallet = loader.loadClass(classNameOf(place, form));
                TypeProtocol protocol = TestProtocols.of((EntityType<?>) readConstant(wallet, "TYPE"));
                releases.add(
                        new Release(place, form.declaration(), protocol, (List<?>) readConstant(wallet, "VALUES")));
            }
        }
        return releases;
    }

    private static String classNameOf(Place place, Form form) {
        return place.name() + FORMS.indexOf(form);
    }

    private static Object readConstant(Class<?> type, String name) throws ReflectiveOperationException {
        Field field = type.getDeclaredField(name);
        field.setAccessible(true);
        return field.get(null);
    }
}
