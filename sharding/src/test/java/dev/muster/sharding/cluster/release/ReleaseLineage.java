package dev.muster.sharding.cluster.release;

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
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import javax.tools.ToolProvider;

/** Compiles the successive releases of an application that adds up amounts in events, states and plans. */
public final class ReleaseLineage {
    /** In the order in which they were written. */
    static final List<Edition> EDITIONS = List.of(
            new Edition("First", List.of("bonus"), List.of(), false),
            new Edition("Lean", List.of(), List.of("bonus"), false),
            new Edition("Fees", List.of("fee"), List.of("bonus"), false),
            new Edition("Taxes", List.of("fee", "tax"), List.of("bonus"), false),
            new Edition("NoFees", List.of("tax"), List.of("bonus", "fee"), false),
            new Edition("Cents", List.of("tax"), List.of("bonus", "fee"), true),
            new Edition("Tips", List.of("tax", "tip"), List.of("bonus", "fee"), true),
            new Edition("FeesGivenUp", List.of(), List.of("bonus", "fee"), false));

    private static final String SOURCE = """
            class SELF {
                DROP record Part(String key, long baseEXTRAS) {
                    Part plus(Change c) { return new Part(key, base + c.amounts().get("base")SUMS); }
                    void addTo(Map<String, Long> all) { all.merge(key + ".base", base, Long::sum); MERGES }
                    static Part of(String key) { return new Part(key, 0ZEROS); }
                }

                VERSION record Booked(long amountEXTRAS, List<Part> parts) {}
                VERSION record Content(long amountEXTRAS, Part nested, Map<String, Part> byKey) implements Totals {
                    static final Content EMPTY = new Content(0ZEROS, Part.of("nested"), Map.of());

                    Content plus(Change c) {
                        Map<String, Part> next = new TreeMap<>(byKey);
                        if (c.key().length() == 1) {
                            next.compute(c.key(), (key, part) ->
                                    c.isRemoval() ? null : (part == null ? Part.of(key) : part).plus(c));
                        }
                        return c.key().equals("top")
                                ? new Content(amount + c.amounts().get("base") / UNITSUMS, nested, next)
                                : new Content(amountNAMES, c.key().equals("nested") ? nested.plus(c) : nested, next);
                    }

                    public Map<String, Long> totals() {
                        Map<String, Long> all = new TreeMap<>();
                        new Part("top", amount * UNITNAMES).addTo(all);
                        nested.addTo(all);
                        byKey.values().forEach(part -> part.addTo(all));
                        return all;
                    }
                }
                DROP record Plan(long baseEXTRAS, Part nested) implements Totals {
                    Plan plus(Change c) {
                        return c.key().equals("top")
                                ? new Plan(base + c.amounts().get("base")SUMS, nested)
                                : new Plan(baseNAMES, nested.plus(c));
                    }

                    public Map<String, Long> totals() {
                        Map<String, Long> all = new TreeMap<>();
                        new Part("top", baseNAMES).addTo(all);
                        nested.addTo(all);
                        return all;
                    }
                }
                @Wire(value = "Booked", dropped = {"bonus", "fee"})
                record OldBooked(long amount, long tax, List<Part> parts) {}
                @Wire(value = "Content", dropped = {"bonus", "fee"})
                record OldContent(long amount, long tax, Part nested, Map<String, Part> byKey) {}

                LEDGERS

                static class Wallet extends DurableEntity<Wallet, Content> {
                    record Apply(Change change) implements Request<Wallet, Void> {}
                    record Get() implements Request<Wallet, Map<String, Long>> {}

                    Wallet() {
                        super(Content.EMPTY);
                        on(Apply.class, apply -> save(state().plus(apply.change())).thenDone());
                        on(Get.class, get -> reply(state().totals()));
                        //V2 upcastState(OldContent.class, old ->
                        //V2         new Content(old.amount() * 100, old.tax()NO_TIP, old.nested(), old.byKey()));
                        //V2 downcastState(OldContent.class, next ->
                        //V2         new OldContent(next.amount() / 100, next.tax(), next.nested(), next.byKey()));
                    }
                }

                static class Cart extends DurableEntity<Cart, List<Part>> {
                    record Apply(Change change) implements Request<Cart, Void> {}
                    record Get() implements Request<Cart, Map<String, Long>> {}

                    Cart() {
                        super(List.of());
                        on(Apply.class, apply -> {
                            Change c = apply.change();
                            List<Part> next = new ArrayList<>(state());
                            Part old = next.stream().filter(part -> part.key().equals(c.key())).findAny()
                                    .orElse(Part.of(c.key()));
                            next.remove(old);
                            if (!c.isRemoval()) {
                                next.add(0, old.plus(c));
                            }
                            return save(next).thenDone();
                        });
                        on(Get.class, get -> {
                            Map<String, Long> all = new TreeMap<>();
                            state().forEach(part -> part.addTo(all));
                            return reply(all);
                        });
                    }
                }

                static class Payout extends Workflow<Payout, Plan> {
                    record Apply(Change change) implements Request<Payout, Void> {}

                    Payout() {
                        waitFor("change", Apply.class).keep((plan, apply) -> plan.plus(apply.change())).next("change");
                    }
                }

                static final EntitySettings OFTEN = EntitySettings.defaults().withSnapshotEvery(2);
                static final Object TYPES = List.of(
                        new Hosted(new EntityType<>(Ledger.class, Ledger::new, OFTEN),
                                Ledger.Apply::new, new Ledger.Get()),
                        new Hosted(new EntityType<>(Tally.class, Tally::new, OFTEN.withKeptEvents(2)),
                                Tally.Apply::new, new Tally.Get()),
                        new Hosted(EntityType.of(Wallet.class, Wallet::new), Wallet.Apply::new, new Wallet.Get()),
                        new Hosted(EntityType.of(Cart.class, Cart::new), Cart.Apply::new, new Cart.Get()),
                        new Hosted(EntityType.of(Payout.class, Payout::new), Payout.Apply::new,
                                Payout.start(new Plan(0ZEROS, Part.of("nested")))));
            }
            """;

    /** The state has the same schema in every release, so its fingerprint does not tell their snapshots apart. */
    private static final String LEDGER = """
            static class Ledger extends EventSourcedEntity<Ledger, Map<String, Long>, Booked> {
                record Apply(Change change) implements Request<Ledger, Void> {}
                record Get() implements Request<Ledger, Map<String, Long>> {}

                Ledger() {
                    super(Map.of());
                    on(Apply.class, apply -> {
                        Change c = apply.change();
                        return persist(c.key().equals("top")
                                ? new Booked(c.amounts().get("base") / UNITAMOUNTS, List.of())
                                : new Booked(0ZEROS, List.of(Part.of(c.key()).plus(c)))).thenDone();
                    });
                    on(Get.class, get -> reply(state()));
                    //V2 upcast(OldBooked.class, old -> new Booked(old.amount() * 100, old.tax()NO_TIP, old.parts()));
                    //V2 downcast(Booked.class, OldBooked.class, e -> new OldBooked(e.amount() / 100, e.tax(), e.parts()));
                }

                protected Map<String, Long> apply(Map<String, Long> state, Booked e) {
                    Map<String, Long> all = new TreeMap<>(state);
                    new Part("top", e.amount() * UNITFROM_EVENT).addTo(all);
                    e.parts().forEach(part -> part.addTo(all));
                    return all;
                }
            }
            """;

    /**
     * @param extras the components that every record has besides its base amount
     * @param removed the components that this release, or one that it derives from, has removed on purpose
     * @param storesCents whether events and states have their second version, whose downcast rounds to euros
     */
    record Edition(String name, List<String> extras, List<String> removed, boolean storesCents) {
        private String each(String pattern) {
            return extras.stream().map(extra -> pattern.replace("#", extra)).collect(Collectors.joining());
        }

        private String source() {
            String dropped = removed.stream().collect(Collectors.joining("\", \"", "dropped = {\"", "\"}"));
            String drop = removed.isEmpty() ? "" : "@Wire(" + dropped + ")";
            return SOURCE.replace("LEDGERS", LEDGER + LEDGER.replace("Ledger", "Tally"))
                    .replace("SELF", name)
                    .replace("DROP", drop)
                    .replace("VERSION", storesCents ? "@Wire(version = 2)" : drop)
                    .replace("//V2", storesCents ? "" : "//")
                    .replace("NO_TIP", extras.contains("tip") ? ", 0" : "")
                    .replace("UNIT", storesCents ? "1" : "100")
                    .replace("EXTRAS", each(", long #"))
                    .replace("ZEROS", each(", 0"))
                    .replace("NAMES", each(", #"))
                    .replace("FROM_EVENT", each(", e.#()"))
                    .replace("AMOUNTS", each(", c.amounts().get(\"#\")"))
                    .replace("SUMS", each(", # + c.amounts().get(\"#\")"))
                    .replace("MERGES", each("all.merge(key + \".#\", #, Long::sum);"));
        }
    }

    /** Adds amounts, by the name of their component, to the record with a key, or removes that record. */
    public record Change(String key, Map<String, Long> amounts, boolean isRemoval) {}

    /** Has amounts by their key and component, as in {@code nested.fee}. */
    public interface Totals {
        Map<String, Long> totals();
    }

    /** The query returns the totals; for the workflow, it is the start. */
    public record Hosted(EntityType<?> type, Function<Change, Object> toRequest, Object query, TypeProtocol protocol) {
        public Hosted(EntityType<?> type, Function<Change, Object> toRequest, Object query) {
            this(type, toRequest, query, TestProtocols.of(type));
        }
    }

    private ReleaseLineage() {}

    /** Returns the entity types of each edition. */
    @SuppressWarnings("unchecked")
    static List<List<Hosted>> compileInto(Path folder) throws IOException, ReflectiveOperationException {
        String source = "import dev.muster.sharding.*; import java.util.*; import " + ReleaseLineage.class.getName()
                + ".*;\n" + EDITIONS.stream().map(Edition::source).collect(Collectors.joining());
        Path file = Files.writeString(folder.resolve("Lineage.java"), source);
        assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, null, "-proc:none", file.toString()))
                .isZero();
        ClassLoader loader =
                new URLClassLoader(new URL[] {folder.toUri().toURL()}, ReleaseLineage.class.getClassLoader());
        List<List<Hosted>> all = new ArrayList<>();
        for (Edition edition : EDITIONS) {
            Field types = loader.loadClass(edition.name()).getDeclaredField("TYPES");
            types.setAccessible(true);
            all.add((List<Hosted>) types.get(null));
        }
        return all;
    }
}
