using System.Collections;
using System.Globalization;
using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>
/// Normalizes responses for comparison by removing the fields that necessarily differ between two clusters.
/// </summary>
static class Normalizer
{
    /// <summary>The maximum age of a lease, in seconds, when a sequence queries its remaining TTL.</summary>
    const long MaxLeaseAgeSeconds = 3_000;

    /// <summary>
    /// Clears member and cluster IDs, terms, addresses, tokens and elapsed lease time, and sorts unordered lists. The
    /// message is modified in place.
    /// </summary>
    public static IMessage Normalize(IMessage response)
    {
        if (HeaderOf(response) is { } header)
            (header.ClusterId, header.MemberId, header.RaftTerm, header.LeaderId) = (0, 0, 0, 0);
        switch (response)
        {
            case MemberListResponse list:
                Normalize(list.Members);
                break;
            case MemberAddResponse added:
                Normalize(added.Member);
                Normalize(added.Members);
                break;
            case MemberRemoveResponse removed:
                Normalize(removed.Members);
                break;
            case MemberUpdateResponse updated:
                Normalize(updated.Members);
                break;
            case MemberPromoteResponse promoted:
                Normalize(promoted.Members);
                break;
            // These responses have no header before etcd 3.8.
            case DefragmentResponse:
                return new DefragmentResponse();
            case MoveLeaderResponse:
                return new MoveLeaderResponse();
            // This hash covers the whole database file, so it always differs.
            case HashResponse hash:
                hash.Hash = 0;
                break;
            case LeaseTimeToLiveResponse lease:
                if (
                    lease.TTL > lease.GrantedTTL - MaxLeaseAgeSeconds
                    && lease.TTL <= lease.GrantedTTL
                    && lease.GrantedTTL > 0
                )
                    lease.TTL = lease.GrantedTTL;
                Sort(lease.Keys, key => key.ToStringUtf8());
                break;
            case AlarmResponse alarms:
                Sort(alarms.Alarms, alarm => $"{alarm.MemberID} {alarm.Alarm}");
                break;
            case LeaseLeasesResponse leases:
                Sort(leases.Leases, lease => lease.ID.ToString("D20", CultureInfo.InvariantCulture));
                break;
            case AuthenticateResponse login:
                login.Token = login.Token.Length > 0 ? "token" : "";
                break;
            case StatusResponse status:
                return new StatusResponse
                {
                    Header = status.Header,
                    IsLearner = status.IsLearner,
                    Errors = { status.Errors.Order(StringComparer.Ordinal) },
                };
            case HashKVResponse hash:
                // etcd 3.5 does not have this field.
                hash.HashRevision = 0;
                break;
        }
        return response;
    }

    /// <summary>
    /// Formats an error as its code and text, and normalizes two etcd quirks.
    /// The maintenance service of etcd 3.5 returns the internal errors of the auth store unchanged. All other services
    /// convert them to the code and text that clients expect.
    /// etcd derives a member ID from the peer URLs and the current second. The error for adding a member twice
    /// therefore depends on whether both requests arrive in the same second.
    /// </summary>
    public static string Error(RpcException error) =>
        (error.StatusCode, error.Status.Detail) switch
        {
            (StatusCode.Unknown, "auth: permission denied") => "PermissionDenied: etcdserver: permission denied",
            (StatusCode.Unknown, "auth: user name is empty") => "InvalidArgument: etcdserver: user name is empty",
            (StatusCode.Unknown, "auth: invalid auth token") => "Unauthenticated: etcdserver: invalid auth token",
            (StatusCode.FailedPrecondition, "etcdserver: member ID already exist") =>
                "FailedPrecondition: etcdserver: Peer URLs already exists",
            var (code, detail) => $"{code}: {detail}",
        };

    /// <summary>Formats a message as text with readable byte strings, such as {key: "a/1" mod_revision: 7}.</summary>
    public static string Text(IMessage message)
    {
        var text = new StringBuilder("{");
        foreach (var field in message.Descriptor.Fields.InFieldNumberOrder())
        {
            if (field.HasPresence && !field.Accessor.HasValue(message))
                continue;
            var value = field.Accessor.GetValue(message);
            if (value is IList list)
            {
                foreach (var item in list)
                    Append(text, field, item!);
            }
            else if (field.HasPresence || !IsDefault(value))
            {
                Append(text, field, value);
            }
        }
        return text.Append('}').ToString();
    }

    static ResponseHeader? HeaderOf(IMessage message) =>
        message.Descriptor.FindFieldByName("header")?.Accessor.GetValue(message) as ResponseHeader;

    static void Normalize(IList<Member> members)
    {
        foreach (var member in members)
            Normalize(member);
        // The server lists members in ID order. That order differs between the clusters, because IDs are derived from
        // addresses.
        Sort(members, member => $"{member.Name} {member.PeerURLs.FirstOrDefault()}");
    }

    static void Normalize(Member member)
    {
        member.ID = 0;
        // A member without a name was added by a test step. Its peer URLs are the same in both clusters, so they are
        // kept.
        if (member.Name.Length > 0)
            member.PeerURLs.Clear();
        member.ClientURLs.Clear();
    }

    static void Sort<T>(IList<T> list, Func<T, string> by)
    {
        var sorted = list.OrderBy(by, StringComparer.Ordinal).ToArray();
        for (var i = 0; i < sorted.Length; i++)
            list[i] = sorted[i];
    }

    static void Append(StringBuilder text, FieldDescriptor field, object value)
    {
        if (text.Length > 1)
            text.Append(' ');
        text.Append(field.Name)
            .Append(": ")
            .Append(
                value switch
                {
                    IMessage message => Text(message),
                    ByteString bytes => FormatBytes(bytes),
                    _ => string.Create(CultureInfo.InvariantCulture, $"{value}"),
                }
            );
    }

    static bool IsDefault(object value) =>
        value switch
        {
            ByteString bytes => bytes.IsEmpty,
            string text => text.Length == 0,
            bool flag => !flag,
            _ => Convert.ToInt64(value, CultureInfo.InvariantCulture) == 0,
        };

    static string FormatBytes(ByteString bytes)
    {
        const int MaxDisplayBytes = 60;
        var text = new StringBuilder("\"");
        foreach (var b in bytes.Span[..Math.Min(MaxDisplayBytes, bytes.Length)])
            text.Append(b is >= 32 and < 127 ? (char)b : "").Append(b is >= 32 and < 127 ? "" : $"\\x{b:x2}");
        text.Append('"');
        if (bytes.Length > MaxDisplayBytes)
            text.Append(
                CultureInfo.InvariantCulture,
                $"... {bytes.Length} bytes, sum {bytes.Span.ToArray().Sum(b => b)}"
            );
        return text.ToString();
    }
}
