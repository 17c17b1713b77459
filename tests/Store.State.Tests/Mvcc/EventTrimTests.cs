using Xunit;

namespace Store.State.Tests;

public sealed class EventTrimTests
{
    [Fact]
    public void Trimming_keeps_the_newest_events_in_memory_and_all_events_readable()
    {
        var machine = new Machine();
        for (var round = 0; round < 2; round++)
        {
            var revisions = Enumerable.Range(0, 3_000).Select(n => machine.Put($"key{n % 7}").Revision).ToList();
            var events = machine.Events(1);
            Assert.All(revisions, revision => Assert.True(machine.View.Events.InMemory(revision)));

            machine.State.TrimEvents();
            Assert.False(machine.View.Events.InMemory(revisions[^1_000]));
            Assert.All(revisions[^100..], revision => Assert.True(machine.View.Events.InMemory(revision)));
            Assert.Equal(events, machine.Events(1));
        }
    }
}
