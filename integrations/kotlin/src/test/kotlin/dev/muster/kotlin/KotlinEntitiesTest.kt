package dev.muster.kotlin

import dev.muster.runtime.ApplicationKit
import dev.muster.runtime.Node
import dev.muster.sharding.DurableEntity
import dev.muster.sharding.Entity
import dev.muster.sharding.EntityKit
import dev.muster.sharding.EntityType
import dev.muster.sharding.EventSourcedEntity
import dev.muster.sharding.ProtocolTable
import dev.muster.sharding.Request
import dev.muster.sharding.Wire
import java.io.IOException
import java.nio.file.Path
import java.util.concurrent.CompletableFuture.completedFuture
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatCode
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.io.TempDir

private inline fun <reified E : Entity<E>> protocol(noinline factory: () -> E): ProtocolTable =
    ProtocolTable.of(listOf(EntityType.of(E::class.java, factory)))

class KotlinEntitiesTest {
    @TempDir lateinit var folder: Path

    @Wire("Profile")
    class First : DurableEntity<First, First.State>(State("", null)) {
        data class State(val name: String, val note: String?)
    }

    @Wire("Profile")
    class Saving : DurableEntity<Saving, Saving.State>(State("", null)) {
        data class State(val name: String, val note: String?)

        data object Save : Request<Saving, Unit>

        init {
            on(Save::class.java) { save(State("ada", null)).thenReply { } }
        }
    }

    @Wire("Profile")
    class AddsDefault : DurableEntity<AddsDefault, AddsDefault.State>(State("")) {
        data class State(val name: String, val note: String = "", val age: Int = 18)
    }

    @Wire("Profile")
    class AddsRequired : DurableEntity<AddsRequired, AddsRequired.State>(State("", null, 0)) {
        data class State(val name: String, val note: String?, val age: Int)
    }

    @Wire("Profile")
    class ForbidsNull : DurableEntity<ForbidsNull, ForbidsNull.State>(State("", "")) {
        data class State(val name: String, val note: String)
    }

    @Wire("Profile")
    class Renames : DurableEntity<Renames, Renames.State>(State(null, null)) {
        data class State(val title: String?, val note: String?)
    }

    @Wire("Profile")
    class Recorded : DurableEntity<Recorded, Recorded.State>(State("", null)) {
        @JvmRecord data class State(val name: String, val note: String?)
    }

    private fun rollOut(from: ProtocolTable, to: ProtocolTable) {
        from.requireRollout(folder.resolve("protocol.txt"))
        to.requireRollout(folder.resolve("protocol.txt"))
    }

    @Test
    fun a_property_with_a_default_may_be_added() {
        assertThatCode { rollOut(protocol(::First), protocol(::AddsDefault)) }.doesNotThrowAnyException()
    }

    @Test
    fun the_jvm_record_annotation_may_be_removed() {
        assertThatCode { rollOut(protocol(::Recorded), protocol(::First)) }.doesNotThrowAnyException()
    }

    @Test
    fun a_required_property_may_not_be_added() {
        assertThatThrownBy { rollOut(protocol(::First), protocol(::AddsRequired)) }
            .hasMessageContainingAll("component age of State", "give it a default")
    }

    @Test
    fun a_nullable_property_may_not_become_required() {
        assertThatThrownBy { rollOut(protocol(::First), protocol(::ForbidsNull)) }
            .hasMessageContainingAll("component note of State", "may be written as null")
    }

    @Test
    fun a_renamed_property_is_detected() {
        assertThatThrownBy { rollOut(protocol(::First), protocol(::Renames)) }.hasMessageContaining("@Wire(\"name\")")
    }

    @Test
    fun a_rollback_to_a_release_that_requires_a_removed_property_is_refused() {
        protocol(::AddsRequired).requireRollout(folder.resolve("protocol.txt"))

        assertThatThrownBy { protocol(::First).requireRollback(folder.resolve("protocol.txt")) }
            .hasMessageContaining("component age of State")
    }

    @Test
    @Tag("slow")
    @Tag("real-time")
    fun a_node_that_requires_a_property_missing_from_stored_data_does_not_start() {
        Node.named("profiles").data(folder).entity(Saving::class.java, ::Saving).start().use { node ->
            node.entity(Saving::class.java, "a").await(Saving.Save)
        }

        val next = Node.named("profiles").data(folder).entity(AddsRequired::class.java, ::AddsRequired)

        assertThatThrownBy { next.start().close() }.hasMessageContainingAll("component age of State", "give it a default")
    }

    class Purse : EventSourcedEntity<Purse, Purse.Money, Purse.Added>(Money(0)) {
        data class Money(val cents: Long, val additions: Int = 0)

        data class FirstMoney(val cents: Long)

        @Wire(version = 2) data class Added(val cents: Long)

        @Wire("Added") data class FirstAdded(val euros: Long)

        data object Audit : Request<Purse, Unit>

        data object Close : Request<Purse, Unit>

        data class Add(val cents: Long) : Request<Purse, Money>

        init {
            upcast(FirstAdded::class.java) { Added(it.euros * 100) }
            on(Audit::class.java) { throw IOException("the auditor is offline") }
            on(Close::class.java) { forget().thenReply { } }
            on(Add::class.java) { add -> persist(Added(add.cents)).thenReply { it } }
        }

        override fun apply(state: Money, event: Added) = Money(state.cents + event.cents, state.additions + 1)
    }

    @Test
    fun a_consumer_takes_a_second_lambda_for_erasures() {
        val calls = mutableListOf<String>()
        val node = Node.named("purses")
            .entity(Purse::class.java, ::Purse)
            .consumer("senders", Purse::class.java, { _, _ -> }) { erasure, _ -> calls.add(erasure.entityId()) }
            .consumer("functions", Purse::class.java, { _ -> completedFuture(true) }) { erasure ->
                completedFuture(calls.add(erasure.entityId()))
            }

        ApplicationKit.of(node, 1).use { app ->
            app.entity(Purse::class.java, "p").await(Purse.Add(1))
            app.entity(Purse::class.java, "p").await(Purse.Close)
            app.settle()
        }

        assertThat(calls).containsExactly("p", "p")
    }

    @Test
    fun an_earlier_event_is_upcast() {
        val purse = EntityKit.of(::Purse, "p")

        purse.restartFromEvents(Purse.FirstAdded(3), Purse.Added(50))

        assertThat(purse.state()).isEqualTo(Purse.Money(350, 2))
    }

    @Test
    fun a_snapshot_that_lacks_a_property_is_not_completed_with_its_default() {
        assertThatThrownBy { EntityKit.of(::Purse, "p").restartFromState(Purse.FirstMoney(5)) }
            .hasMessageContaining("lacks a component")
    }

    @Test
    fun an_entity_keeps_working_after_a_checked_exception() {
        val purse = EntityKit.of(::Purse, "p")

        assertThatThrownBy { purse.ask(Purse.Audit) }.hasStackTraceContaining("the auditor is offline")

        assertThat(purse.ask(Purse.Add(5)).reply()).isEqualTo(Purse.Money(5, 1))
    }

    sealed class Switch : Request<Lamp, Unit> {
        data object On : Switch()

        data object Off : Switch()
    }

    class Lamp : Entity<Lamp>() {
        init {
            on(Switch.On::class.java) { reply(Unit) }
        }
    }

    @Test
    fun every_member_of_a_sealed_class_of_requests_needs_a_handler() {
        assertThatThrownBy { protocol(::Lamp) }.hasMessageContaining("Lamp has no handler for Off")
    }

    class Offline : Entity<Offline>() {
        init {
            throw IOException("no configuration")
        }
    }

    @Test
    fun a_checked_exception_in_a_constructor_names_the_entity() {
        assertThatThrownBy { protocol(::Offline) }.hasMessageContaining("the constructor of Offline failed")
    }
}
