namespace Store.Server;

/// <summary>For a line about something that lasts: once at its beginning, and then after each pause.</summary>
sealed class LinePause(TimeProvider time, TimeSpan pause)
{
    long? last;

    public bool MaySay()
    {
        var now = time.GetTimestamp();
        if (last is { } before && time.GetElapsedTime(before, now) < pause)
            return false;
        last = now;
        return true;
    }
}
