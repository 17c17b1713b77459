using System.Collections;

namespace Store.State.Watch;

/// <summary>
/// The events of one <see cref="WatcherGroup"/> in one batch. Thousands of watchers can differ in their filters and
/// start revisions, so each gets a view instead of a copy.
/// </summary>
struct SharedEvents(List<WatchEvent> all)
{
    List<WatchEvent>? puts;
    List<WatchEvent>? deletions;

    public IReadOnlyList<WatchEvent> For(Watcher watcher)
    {
        var events = watcher.Filter switch
        {
            WatchFilter.None => all,
            WatchFilter.NoDelete => puts ??= all.FindAll(static change => !change.Stored.IsDelete),
            WatchFilter.NoPut => deletions ??= all.FindAll(static change => change.Stored.IsDelete),
            _ => [],
        };
        if (events.Count == 0 || events[^1].Stored.Id.Main < watcher.Next)
            return [];
        // Only the last revision of a batch can have many events.
        var first = 0;
        while (events[first].Stored.Id.Main < watcher.Next)
            first++;
        return first == 0 ? events : new Suffix(events, first);
    }

    sealed class Suffix(List<WatchEvent> events, int first) : IReadOnlyList<WatchEvent>
    {
        public int Count => events.Count - first;

        public WatchEvent this[int index] => events[first + index];

        public IEnumerator<WatchEvent> GetEnumerator() => events.Skip(first).GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }
}
