namespace Store.Server;

/// <summary>
/// How fast a snapshot is sent. A member that has little to do sends as fast as it can. A busy one leaves most of its
/// processors and of the disks to clients. It still sends several times as fast as they write: else the rounds of a
/// large snapshot would not get smaller.
/// </summary>
/// <param name="written">What the member has applied so far.</param>
sealed class SnapshotPace(Func<(ulong Entries, long Bytes)> written, int processors, TimeProvider time)
{
    /// <summary>So many entries a second make a member busy.</summary>
    const double BusyEntries = 1_000;

    /// <summary>Bytes a second. To send and to receive them takes about a tenth of a processor.</summary>
    const double RateOfProcessor = 32 << 20;

    const double TimesWrites = 4;

    /// <summary>The rate follows what clients wrote in the last stretch of this length.</summary>
    static readonly TimeSpan Stretch = TimeSpan.FromMilliseconds(250);

    long began = time.GetTimestamp();
    (ulong Entries, long Bytes) before = written();
    long sent;

    /// <summary>Bytes a second. The first stretch is taken for a busy one.</summary>
    double rate = RateOfProcessor * processors;

    /// <summary>How long to wait now that so many more bytes were sent.</summary>
    public TimeSpan WaitAfter(long bytes)
    {
        sent += bytes;
        var took = time.GetElapsedTime(began);
        var ahead = TimeSpan.FromSeconds(sent / rate) - took;
        if (ahead < TimeSpan.Zero)
            ahead = TimeSpan.Zero;
        if (took >= Stretch)
            BeginStretch(took, owed: ahead > TimeSpan.Zero ? (long)(ahead.TotalSeconds * rate) : 0);
        return ahead;
    }

    /// <param name="owed">Bytes whose time is still to pass.</param>
    void BeginStretch(TimeSpan last, long owed)
    {
        var now = written();
        var isBusy = (double)now.Entries - before.Entries >= BusyEntries * last.TotalSeconds;
        var writeRate = (now.Bytes - before.Bytes) / last.TotalSeconds;
        rate = isBusy ? Math.Max(RateOfProcessor * processors, TimesWrites * writeRate) : double.PositiveInfinity;
        (began, before, sent) = (time.GetTimestamp(), now, owed);
    }
}
