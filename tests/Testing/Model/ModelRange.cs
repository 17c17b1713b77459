using System.Collections.Immutable;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using SortOrder = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortOrder;
using SortTarget = Store.Protocol.Etcdserverpb.RangeRequest.Types.SortTarget;

namespace Testing.Model;

/// <summary>Evaluates a range request on the keys of one revision.</summary>
static class ModelRange
{
    public static List<KeyValue> Select(
        ImmutableSortedDictionary<string, KeyValue> state,
        ByteString key,
        ByteString end
    )
    {
        var first = key.ToStringUtf8();
        var rows = state.SkipWhile(row => string.CompareOrdinal(row.Key, first) < 0);
        return [.. rows.TakeWhile(row => ModelStore.InRange(row.Key, key, end)).Select(row => row.Value)];
    }

    public static RangeResponse Read(
        RangeRequest request,
        ImmutableSortedDictionary<string, KeyValue> keys,
        ResponseHeader header
    )
    {
        var inRange = Select(keys, request.Key, request.RangeEnd);
        var response = new RangeResponse { Header = header, Count = inRange.Count };
        if (request.CountOnly)
            return response;
        var found = Sorted(inRange.FindAll(kv => PassesFilters(kv, request)), request);
        response.More = request.Limit > 0 && found.Count > request.Limit;
        foreach (var kv in response.More ? found[..(int)request.Limit] : found)
            response.Kvs.Add(request.KeysOnly ? new KeyValue(kv) { Value = ByteString.Empty } : kv);
        return response;
    }

    static bool PassesFilters(KeyValue kv, RangeRequest request) =>
        (request.MaxModRevision == 0 || kv.ModRevision <= request.MaxModRevision)
        && kv.ModRevision >= request.MinModRevision
        && (request.MaxCreateRevision == 0 || kv.CreateRevision <= request.MaxCreateRevision)
        && kv.CreateRevision >= request.MinCreateRevision;

    static List<KeyValue> Sorted(List<KeyValue> found, RangeRequest request)
    {
        var order = Comparer<KeyValue>.Create(
            (a, b) =>
                request.SortTarget switch
                {
                    SortTarget.Version => a.Version.CompareTo(b.Version),
                    SortTarget.Create => a.CreateRevision.CompareTo(b.CreateRevision),
                    SortTarget.Mod => a.ModRevision.CompareTo(b.ModRevision),
                    SortTarget.Value => a.Value.Span.SequenceCompareTo(b.Value.Span),
                    _ => a.Key.Span.SequenceCompareTo(b.Key.Span),
                }
        );
        return request.SortOrder == SortOrder.Descend ? [.. found.OrderDescending(order)] : [.. found.Order(order)];
    }
}
