namespace Store.State.Watch;

/// <summary>
/// A compaction or a snapshot removed the events of a large revision while they were being read. The stream must be
/// reset. Its client then resumes before that revision.
/// </summary>
public sealed class EventsLostException()
    : Exception("the events of a revision were removed while they were being sent");
