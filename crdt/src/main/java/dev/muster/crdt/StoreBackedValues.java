package dev.muster.crdt;

import dev.muster.crdt.causal.Delta;
import dev.muster.crdt.causal.Key;
import dev.muster.crdt.causal.Shard;
import dev.muster.crdt.element.DerivedElements;
import dev.muster.crdt.keyspace.CounterSlot;
import dev.muster.crdt.keyspace.CrdtStore;
import dev.muster.crdt.keyspace.HandleContext;
import dev.muster.crdt.keyspace.KeySlot;
import dev.muster.crdt.keyspace.ValueDeletion;
import dev.muster.membership.Subscription;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Creates handles, backed by the local store, on either the top-level values or the values of one map. */
interface StoreBackedValues extends Values {
    CrdtStore store();

    HandleContext handleContext();

    /** Returns the key of the enclosing map, or null for top-level values. */
    @Nullable
    Key parentMapKey();

    private KeySlot slotFor(String name, Key.Type type) {
        return store().slot(CrdtStore.requireValidKey(parentMapKey(), name, type));
    }

    private CounterSlot counterSlotFor(String name, Key.Type type) {
        return store().counterSlot(CrdtStore.requireValidKey(parentMapKey(), name, type));
    }

    @Override
    default Counters counters() {
        return new Counters() {
            @Override
            public CounterHandle get(String key) {
                return new SlotCounter(counterSlotFor(key, Key.Type.COUNTER), store(), handleContext());
            }

            @Override
            public GrowOnlyCounterHandle growOnly(String key) {
                return new SlotGrowOnlyCounter(
                        counterSlotFor(key, Key.Type.GROW_ONLY_COUNTER), store(), handleContext());
            }
        };
    }

    @Override
    default Sets sets() {
        return new Sets() {
            @Override
            public <T> SetHandle<T> get(String key, Element<T> element) {
                return new SlotSet<>(slotFor(key, Key.Type.SET), element, store(), handleContext());
            }

            @Override
            public <T> SetHandle<T> removeWins(String key, Element<T> element) {
                return new SlotSet<>(slotFor(key, Key.Type.REMOVE_WINS_SET), element, store(), handleContext());
            }

            @Override
            public <T> GrowOnlySetHandle<T> growOnly(String key, Element<T> element) {
                return new SlotSet<>(slotFor(key, Key.Type.GROW_ONLY_SET), element, store(), handleContext());
            }
        };
    }

    @Override
    default Registers registers() {
        return new Registers() {
            @Override
            public <T> RegisterHandle<T> get(String key, Element<T> element) {
                return new SlotRegister<>(
                        slotFor(key, Key.Type.REGISTER),
                        DerivedElements.forRegisters(element),
                        store(),
                        handleContext());
            }

            @Override
            public <T> MultiRegisterHandle<T> multi(String key, Element<T> element) {
                return new SlotMultiRegister<>(
                        slotFor(key, Key.Type.MULTI_REGISTER),
                        DerivedElements.forRegisters(element),
                        store(),
                        handleContext());
            }
        };
    }

    @Override
    default Flags flags() {
        return new Flags() {
            @Override
            public FlagHandle get(String key) {
                return new SlotFlag(slotFor(key, Key.Type.FLAG), store(), handleContext());
            }

            @Override
            public FlagHandle disableWins(String key) {
                return new SlotFlag(slotFor(key, Key.Type.DISABLE_WINS_FLAG), store(), handleContext());
            }
        };
    }

    @Override
    default Maps maps() {
        return key -> new SlotMap(slotFor(key, Key.Type.MAP), store(), handleContext());
    }

    /** The values that are not nested in a map. */
    record TopLevel(CrdtStore store, HandleContext handleContext) implements StoreBackedValues {
        @Override
        public @Nullable Key parentMapKey() {
            return null;
        }
    }

    /** Implements {@link CounterHandle} on top of the local store. */
    record SlotCounter(CounterSlot slot, CrdtStore store, HandleContext handleContext)
            implements CounterHandle, SlotNumberHandle {
        @Override
        public void add(long amount) {
            store.addToCounter(slot, amount);
        }

        @Override
        public void reset() {
            store.resetCounter(slot);
        }

        @Override
        public long value() {
            return store.visibleValue(slot);
        }
    }

    /** Implements {@link GrowOnlyCounterHandle} on top of the local store. */
    record SlotGrowOnlyCounter(CounterSlot slot, CrdtStore store, HandleContext handleContext)
            implements GrowOnlyCounterHandle, SlotNumberHandle {
        @Override
        public void add(long amount) {
            if (amount < 0) {
                throw new IllegalArgumentException("amount must not be negative, was " + amount);
            }
            store.addToCounter(slot, amount);
        }

        @Override
        public long value() {
            return store.visibleValue(slot);
        }
    }

    /** Implements the handles of all three set types on top of the local store. */
    record SlotSet<T>(KeySlot slot, Element<T> element, CrdtStore store, HandleContext handleContext)
            implements SetHandle<T>, GrowOnlySetHandle<T>, SlotHandle<Set<T>> {
        @Override
        public void add(T value) {
            byte[] bytes = encodeElement(value);
            store.update(slot.shardNumber(), shard -> setIn(shard).added(store.replica(), bytes));
        }

        @Override
        public void remove(T value) {
            byte[] bytes = encodeElement(value);
            findEqual(value, bytes).forEach(this::removeEncoded);
            removeEncoded(bytes);
        }

        private List<byte[]> findEqual(T value, byte[] bytes) {
            ElementSet set = currentSet();
            return DerivedElements.hasOwnEquality(element)
                    ? DerivedElements.findStoredEncodings(value, element, set::forEach)
                    : store.aliases().find(set.writes(), set::contains, element, bytes);
        }

        private void removeEncoded(byte[] bytes) {
            store.update(slot.shardNumber(), shard -> setIn(shard).removed(store.replica(), bytes));
        }

        @Override
        public boolean contains(T value) {
            byte[] bytes = encodeElement(value);
            return currentSet().contains(bytes) || !findEqual(value, bytes).isEmpty();
        }

        @Override
        public int size() {
            ElementSet set = currentSet();
            return DerivedElements.hasOwnEquality(element)
                    ? values().size()
                    : set.size() - store.aliases().countDuplicates(set.writes(), set::contains, element);
        }

        @Override
        public Set<T> values() {
            return HandleContext.decodeAll(key(), element, currentSet()::forEach);
        }

        @Override
        public Set<T> currentValue() {
            return values();
        }

        @Override
        public Subscription subscribe(Consumer<Set<T>> listener) {
            return handleContext.subscribe(slot, this::values, listener);
        }

        private ElementSet currentSet() {
            return setIn(store.visibleShard(slot.shardNumber()));
        }

        private ElementSet setIn(Shard shard) {
            return switch (slot.key().type()) {
                case SET -> AWSet.in(shard, slot.key());
                case REMOVE_WINS_SET -> RWSet.in(shard, slot.key());
                case GROW_ONLY_SET -> GSet.in(shard, slot.key());
                case COUNTER,
                        GROW_ONLY_COUNTER,
                        BOUNDED_COUNTER,
                        REGISTER,
                        MULTI_REGISTER,
                        FLAG,
                        DISABLE_WINS_FLAG,
                        MAP,
                        PRESENCE -> throw new AssertionError(slot.key() + " is not a set");
            };
        }

        private byte[] encodeElement(T value) {
            return CrdtStore.requireValidElement(key(), element.encode().apply(value));
        }
    }

    /** Implements {@link RegisterHandle} on top of the local store. */
    record SlotRegister<T>(KeySlot slot, Element<T> element, CrdtStore store, HandleContext handleContext)
            implements RegisterHandle<T>, SlotHandle<Optional<T>> {
        @Override
        public void set(T value) {
            store.update(slot.shardNumber(), toWrite(value));
        }

        @Override
        public void update(T initial, UnaryOperator<T> function) {
            store.readAndUpdate(
                    slot.key(), shard -> toWrite(function.apply(valueIn(shard).orElse(initial))));
        }

        private Function<Shard, Delta> toWrite(T value) {
            byte[] bytes = CrdtStore.requireValidElement(key(), element.encode().apply(value));
            return shard -> {
                LWWRegister register = LWWRegister.in(shard, slot.key());
                return register.written(store.nextTimestampAfter(register.time()), store.replica(), bytes);
            };
        }

        @Override
        public Optional<T> value() {
            return valueIn(store.visibleShard(slot.shardNumber()));
        }

        private Optional<T> valueIn(Shard shard) {
            return LWWRegister.in(shard, slot.key()).value().map(bytes -> HandleContext.decode(key(), element, bytes));
        }

        @Override
        public Optional<T> currentValue() {
            return value();
        }

        @Override
        public Subscription subscribe(Consumer<Optional<T>> listener) {
            return handleContext.subscribe(slot, this::value, listener);
        }
    }

    /** Implements {@link MultiRegisterHandle} on top of the local store. */
    record SlotMultiRegister<T>(KeySlot slot, Element<T> element, CrdtStore store, HandleContext handleContext)
            implements MultiRegisterHandle<T>, SlotHandle<Set<T>> {
        @Override
        public void set(T value) {
            store.update(slot.shardNumber(), toWrite(value));
        }

        @Override
        public void update(Function<? super Set<T>, ? extends T> function) {
            store.readAndUpdate(slot.key(), shard -> toWrite(function.apply(valuesIn(shard))));
        }

        private Function<Shard, Delta> toWrite(T value) {
            byte[] bytes = CrdtStore.requireValidElement(key(), element.encode().apply(value));
            return shard -> MVRegister.in(shard, slot.key()).written(store.replica(), bytes);
        }

        @Override
        public Set<T> values() {
            return valuesIn(store.visibleShard(slot.shardNumber()));
        }

        private Set<T> valuesIn(Shard shard) {
            return HandleContext.decodeAll(key(), element, MVRegister.in(shard, slot.key())::forEach);
        }

        @Override
        public Set<T> currentValue() {
            return values();
        }

        @Override
        public Subscription subscribe(Consumer<Set<T>> listener) {
            return handleContext.subscribe(slot, this::values, listener);
        }
    }

    /** Implements {@link FlagHandle} for both flag types on top of the local store. */
    record SlotFlag(KeySlot slot, CrdtStore store, HandleContext handleContext)
            implements FlagHandle, SlotHandle<Boolean> {
        @Override
        public void enable() {
            store.update(slot.shardNumber(), shard -> flagIn(shard).enabled(store.replica()));
        }

        @Override
        public void disable() {
            store.update(slot.shardNumber(), shard -> flagIn(shard).disabled(store.replica()));
        }

        @Override
        public boolean isEnabled() {
            return flagIn(store.visibleShard(slot.shardNumber())).isEnabled();
        }

        @Override
        public Boolean currentValue() {
            return isEnabled();
        }

        @Override
        public Subscription subscribe(Consumer<Boolean> listener) {
            return handleContext.subscribe(slot, this::isEnabled, listener);
        }

        private Flag flagIn(Shard shard) {
            return slot.key().type() == Key.Type.FLAG ? EWFlag.in(shard, slot.key()) : DWFlag.in(shard, slot.key());
        }
    }

    /** Implements {@link MapHandle} on top of the local store. The map's values are the keys nested under its key. */
    record SlotMap(KeySlot slot, CrdtStore store, HandleContext handleContext)
            implements MapHandle, StoreBackedValues, SlotHandle<Set<String>> {
        @Override
        public Set<String> fields() {
            Set<String> fields = new LinkedHashSet<>();
            currentMap().forEachField(fields::add);
            return Collections.unmodifiableSet(fields);
        }

        @Override
        public boolean contains(String field) {
            return currentMap().contains(field);
        }

        @Override
        public void remove(String field) {
            store.delete(slot.shardNumber(), shard -> ValueDeletion.ofField(shard, slot.key(), field));
        }

        @Override
        public Set<String> currentValue() {
            return fields();
        }

        @Override
        public Subscription subscribe(Consumer<Set<String>> listener) {
            return handleContext.subscribe(slot, this::fields, listener);
        }

        @Override
        public Entries<Long> counterEntries() {
            return new SlotEntries<>(slot, store, handleContext, SlotEntries::readCounter);
        }

        @Override
        public <T> Entries<T> registerEntries(Element<T> element) {
            return new SlotEntries<>(slot, store, handleContext, new SlotEntries.RegisterReader<>(element));
        }

        @Override
        public <T> Entries<Set<T>> setEntries(Element<T> element) {
            return new SlotEntries<>(slot, store, handleContext, new SlotEntries.SetReader<>(element));
        }

        @Override
        public Entries<Boolean> flagEntries() {
            return new SlotEntries<>(slot, store, handleContext, SlotEntries::readFlag);
        }

        @Override
        public Key parentMapKey() {
            return slot.key();
        }

        private AWMap currentMap() {
            return new AWMap(store.visibleShard(slot.shardNumber()), slot.key());
        }
    }
}
