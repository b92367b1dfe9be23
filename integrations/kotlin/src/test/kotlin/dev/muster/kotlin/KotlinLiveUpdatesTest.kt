package dev.muster.kotlin

import dev.muster.samples.library.Book
import dev.muster.samples.library.MemberId
import dev.muster.samples.library.library
import dev.muster.sharding.Update
import java.nio.file.Path
import java.time.Duration
import java.util.concurrent.Flow
import java.util.concurrent.LinkedBlockingQueue
import java.util.concurrent.TimeUnit
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.api.io.TempDir

@Tag("slow")
@Tag("real-time")
class KotlinLiveUpdatesTest {
    data class Arrival(val title: String, val wishedBy: MemberId?, val copies: Int = 1)

    @TempDir lateinit var folder: Path

    private val ann = MemberId("ann")

    private fun start() = library(folder).topics().joinTimeout(Duration.ofMinutes(2)).start()

    @Test
    fun a_watch_delivers_each_state_of_a_sealed_type() {
        start().use { node ->
            val book = node.entity(Book::class.java, "emma")
            val states = Inbox(book.watch(Book.Get))
            assertThat(states.next()).isSameAs(Book.State.OnShelf)

            book.await(Book.Lend(ann))

            assertThat(states.next()).isEqualTo(Book.State.OnLoan(ann))
        }
    }

    @Test
    fun a_topic_delivers_a_data_class() {
        start().use { node ->
            val topic = node.topic("arrivals", Arrival::class.java)
            val updates = Inbox(topic)
            assertThat(updates.next()).isInstanceOf(Update.Started::class.java)

            topic.publish(Arrival("Middlemarch", ann))

            assertThat((updates.next() as Update.Item<Arrival>).value()).isEqualTo(Arrival("Middlemarch", ann))
        }
    }

    private class Inbox<T : Any>(publisher: Flow.Publisher<T>) : Flow.Subscriber<T> {
        private val signals = LinkedBlockingQueue<Result<T>>()

        init {
            publisher.subscribe(this)
        }

        fun next(): T = checkNotNull(signals.poll(2, TimeUnit.MINUTES)) { "no element arrived" }.getOrThrow()

        override fun onSubscribe(subscription: Flow.Subscription) = subscription.request(Long.MAX_VALUE)

        override fun onNext(item: T) = signals.put(Result.success(item))

        override fun onError(failure: Throwable) = signals.put(Result.failure(failure))

        override fun onComplete() = onError(AssertionError("the publisher completed"))
    }
}
