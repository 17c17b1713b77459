using System.Text.Json;
using System.Text.Json.Serialization;
using Store.State.Membership;

namespace Store.Node.Bootstrap;

/// <summary>Serializes the response body of GET /members on the peer port in etcd's format.</summary>
[JsonSerializable(typeof(MemberItem[]))]
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault
)]
public sealed partial class MemberListJson : JsonSerializerContext
{
    public static byte[] Format(ClusterView cluster) =>
        JsonSerializer.SerializeToUtf8Bytes([.. cluster.Members.Values.Select(ToItem)], Default.MemberItemArray);

    /// <summary>Parses a member list.</summary>
    /// <exception cref="JsonException">The body is not a member list.</exception>
    public static IReadOnlyList<ClusterMember> Parse(byte[] json) =>
        JsonSerializer.Deserialize(json, Default.MemberItemArray) is { } items && items.All(item => item is { Id: > 0 })
            ? [.. items.Select(ToMember)]
            : throw new JsonException("expected a list of members with IDs");

    static MemberItem ToItem(ClusterMember member) =>
        new(member.Id.Value, [.. member.PeerUrls], member.IsLearner, member.Name, [.. member.ClientUrls]);

    static ClusterMember ToMember(MemberItem item) =>
        new(new(item.Id), item.Name ?? "", [.. item.PeerURLs ?? []], [.. item.ClientURLs ?? []], item.IsLearner, "");
}

public sealed record MemberItem(ulong Id, string[]? PeerURLs, bool IsLearner, string? Name, string[]? ClientURLs);
