using System.Collections.Immutable;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using CompareResult = Store.Protocol.Etcdserverpb.Compare.Types.CompareResult;
using CompareTarget = Store.Protocol.Etcdserverpb.Compare.Types.CompareTarget;

namespace Testing.Model;

/// <summary>Evaluates a comparison of a transaction on the keys of one revision.</summary>
static class ModelCompare
{
    public static bool Holds(Compare compare, ImmutableSortedDictionary<string, KeyValue> keys)
    {
        var found = ModelRange.Select(keys, compare.Key, compare.RangeEnd);
        if (found.Count == 0)
            return compare.Target != CompareTarget.Value && Holds(compare, new KeyValue());
        return found.TrueForAll(kv => Holds(compare, kv));
    }

    static bool Holds(Compare compare, KeyValue kv)
    {
        var order = compare.Target switch
        {
            CompareTarget.Version => kv.Version.CompareTo(compare.Version),
            CompareTarget.Create => kv.CreateRevision.CompareTo(compare.CreateRevision),
            CompareTarget.Mod => kv.ModRevision.CompareTo(compare.ModRevision),
            CompareTarget.Lease => kv.Lease.CompareTo(compare.Lease),
            _ => kv.Value.Span.SequenceCompareTo(compare.Value.Span),
        };
        return compare.Result switch
        {
            CompareResult.Equal => order == 0,
            CompareResult.NotEqual => order != 0,
            CompareResult.Greater => order > 0,
            _ => order < 0,
        };
    }
}
