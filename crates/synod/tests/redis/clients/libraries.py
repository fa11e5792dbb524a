"""Libraries that stand on redis-py. The argument is the URL of the server."""

import asyncio
import sys
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime

import celery
import redis
import redis_lock
from agno.db.redis import RedisDb
from agno.db.schemas import UserMemory
from faststream.redis import RedisBroker, StreamSub
from huey import RedisHuey

url = sys.argv[1]
r = redis.Redis.from_url(url)


def count(_: int) -> None:
    """Adds one while it holds the lock, for which others block."""
    with redis_lock.Lock(r, "count"):
        r.set("sum", int(r.get("sum") or 0) + 1)


with ThreadPoolExecutor(4) as pool:
    list(pool.map(count, range(20)))
print(r.getdel("sum"))

timed, endless = redis_lock.Lock(r, "timed", expire=60), redis_lock.Lock(r, "endless")
print(timed.acquire(), timed.extend(600), r.ttl("lock:timed") > 60, endless.acquire())
for wrong in (lambda: endless.extend(60), endless.reset, endless.release, endless.acquire):
    try:
        print(wrong())
    except (redis_lock.NotAcquired, redis_lock.NotExpirable) as error:
        print(type(error).__name__)
print(redis_lock.reset_all(r), timed.locked(), endless.locked())

results = celery.Celery(backend=url, broker="memory://")
results.backend.store_result("job-1", {"passed": True}, "SUCCESS")
print(results.AsyncResult("job-1").get(timeout=20), r.ttl("celery-task-meta-job-1") > 0)


async def stream() -> None:
    """A member of a group gets a message."""
    broker, got = RedisBroker(url, logger=None), asyncio.Queue()

    @broker.subscriber(stream=StreamSub("reviews", group="workers", consumer="wren"))
    async def review(change: int) -> None:
        await got.put(change)

    await broker.start()
    await broker.publish(17, stream="reviews")
    print(await asyncio.wait_for(got.get(), 20))
    await broker.stop()


asyncio.run(stream())

huey = RedisHuey("tasks", url=url)


@huey.task()
def double(number: int) -> int:
    """The task that Huey schedules."""
    return 2 * number


later = double.schedule((21,), eta=datetime(2100, 1, 1))
huey.execute(huey.dequeue())
print(huey.scheduled_count(), huey.read_schedule(datetime(2099, 1, 1)))
for task in huey.read_schedule(due := datetime(2101, 1, 1)):
    huey.execute(task, due)
print(later.get(), huey.scheduled_count())

memories = RedisDb(db_url=url)
memories.upsert_user_memory(UserMemory(memory_id="tea", memory="likes tea", user_id="ada"))
print([one.memory for one in memories.get_user_memories(user_id="ada")])
