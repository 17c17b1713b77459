namespace Store.Server;

/// <summary>
/// Bounds how often a line is written that strangers can cause, who must not be able to fill a disk with it: <see
/// cref="LinesMax"/> at once, then one each <see cref="Period"/>. The next line says how many were left out.
/// </summary>
/// <remarks>
/// Somebody opens a thousand connections a second and gives up on each. Sixty lines tell who; then there is one a
/// second with "unsaid": 999. So a log never shows an earlier trouble as the latest. A disk gets some twenty megabytes
/// a day.
/// </remarks>
sealed class LineRate(TimeProvider time)
{
    public const int LinesMax = 60;

    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    readonly Lock gate = new();
    double room = LinesMax;
    long seen = time.GetTimestamp();
    int left;

    /// <param name="unsaid">Since the last line that was written.</param>
    public bool MaySay(out int unsaid)
    {
        lock (gate)
        {
            var now = time.GetTimestamp();
            room = Math.Min(LinesMax, room + time.GetElapsedTime(seen, now) / Period);
            seen = now;
            unsaid = left;
            if (room < 1)
            {
                left++;
                return false;
            }

            room--;
            left = 0;
            return true;
        }
    }
}
