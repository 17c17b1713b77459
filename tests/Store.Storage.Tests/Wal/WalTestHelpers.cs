using System.Text;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Storage.Wal;

namespace Store.Storage.Tests;

/// <summary>Helpers for writing to a WAL and reading its content in tests.</summary>
static class WalTestHelpers
{
    internal static readonly WalOptions SmallSegments = new() { SegmentBytes = 16 << 10 };

    internal static Entry Entry(ulong index, ulong term, string data = "") =>
        new(new(term), new(index), EntryKind.Normal, Encoding.UTF8.GetBytes(data));

    internal static Entry Entry(ulong index, ulong term, byte[] data) =>
        new(new(term), new(index), EntryKind.Normal, data);

    internal static HardState CreateHardState(ulong term, ulong vote, ulong commit) =>
        new(new(term), new(vote), new(commit));

    internal static void Append(this WriteAheadLog log, params Entry[] entries) =>
        log.Persist([new(0, null, entries, null)]);

    internal static void Save(this WriteAheadLog log, HardState state) => log.Persist([new(0, state, [], null)]);

    internal static void Restart(this WriteAheadLog log, ulong index, ulong term, params ulong[] voters) =>
        log.Persist([
            new(0, null, [], new(new(index), new(term), MembershipConfig.Of(voters.Select(id => new NodeId(id))))),
        ]);

    internal static WalContent Read(string directory, WalOptions? options = null)
    {
        var (log, content) = WriteAheadLog.Open(directory, options ?? SmallSegments);
        log.Dispose();
        return content;
    }

    /// <summary>
    /// Formats the content as text, so that tests can compare two logs and show a readable difference.
    /// </summary>
    internal static string Describe(this WalContent content) =>
        $"{content.HardState} after {content.Start.Index}/{content.Start.Term} {content.Start.Config}: "
        + string.Join(
            ' ',
            content.Entries.Select(e => $"{e.Index}/{e.Term}/{e.Kind}:{Convert.ToHexString(e.Data.Span)}")
        );
}
