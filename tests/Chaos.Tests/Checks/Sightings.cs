namespace Chaos.Tests;

/// <summary>Relates revisions to real time, from the responses that showed a higher revision than any before.</summary>
sealed class Sightings
{
    /// <summary>Sorted by end time, and therefore also by revision.</summary>
    readonly List<Call> records = [];

    public Sightings(IEnumerable<Call> calls)
    {
        foreach (var call in calls.OrderBy(call => call.End))
            if (call.Revision > (records.LastOrDefault()?.Revision ?? 0))
                records.Add(call);
    }

    /// <summary>Returns the call with the highest revision among those that had ended by the time.</summary>
    public Call? HighestBefore(TimeSpan time) => records.ElementAtOrDefault(records.CountWhile(c => c.End < time) - 1);

    /// <summary>Returns a time by which the revision existed.</summary>
    public TimeSpan FirstSeen(long revision) =>
        records.ElementAtOrDefault(records.CountWhile(call => call.Revision < revision))?.End ?? TimeSpan.MaxValue;
}
