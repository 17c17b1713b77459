using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;

namespace EndToEnd.Tests;

/// <summary>
/// Generates membership changes and other administrative requests for a single-member cluster. New members are never
/// started, so they are added as learners. Adding them as voters would cause quorum loss.
/// </summary>
sealed class MemberRequests(Random random)
{
    /// <summary>A member ID that does not exist in any cluster.</summary>
    const ulong UnknownMemberId = 5;

    /// <summary>
    /// etcd derives a member ID from the peer URLs and the current second. It returns this error if a member with the
    /// same ID was removed within that second. A retry in the next second gets a different ID.
    /// </summary>
    const string RecentlyRemovedError = "etcdserver: member not found";

    static readonly string[] Addresses = ["http://127.0.0.1:1", "http://127.0.0.1:2", "http://127.0.0.1:3"];

    public Step Next() =>
        random.Next(100) switch
        {
            < 25 => new Step.Membership(
                new MemberAddRequest { IsLearner = true, PeerURLs = { random.Next(8) == 0 ? "nowhere" : Address() } },
                ""
            ),
            < 45 => new Step.Membership(new MemberRemoveRequest(), AddressOrOwn()),
            // Update only a nonexistent member, because etcd incorrectly lists a learner as a voter after the learner's
            // address changes.
            < 55 => new Step.Membership(new MemberUpdateRequest { PeerURLs = { Address() } }, "http://127.0.0.1:4"),
            < 65 => new Step.Membership(new MemberPromoteRequest(), AddressOrOwn()),
            < 72 => new Step.Unary(new DefragmentRequest()),
            < 79 => new Step.Unary(new HashRequest()),
            < 85 => new Step.Unary(new MoveLeaderRequest { TargetID = UnknownMemberId }),
            < 88 => new Step.Membership(new MoveLeaderRequest(), AddressOrOwn()),
            < 96 => new Step.Unary(
                new DowngradeRequest
                {
                    Action = (DowngradeRequest.Types.DowngradeAction)random.Next(3),
                    // Neither server can downgrade to these versions.
                    Version = random.Next(2) == 0 ? "3.1.0" : "three",
                }
            ),
            _ => new Step.Unary(new MemberListRequest { Linearizable = true }),
        };

    /// <summary>Returns the steps that remove all remaining added members.</summary>
    public static IEnumerable<Step> CleanupSteps() =>
        Addresses.Select(address => new Step.Membership(new MemberRemoveRequest(), address));

    public static async Task<Reply> ExecuteAsync(Calls calls, Step.Membership step)
    {
        var request = step.Request.Descriptor.Parser.ParseFrom(step.Request.ToByteString());
        var id = request.Descriptor.FindFieldByName("ID") ?? request.Descriptor.FindFieldByName("targetID");
        if (id is not null)
            id.Accessor.SetValue(request, await FindAsync(calls, step.Address));
        while (true)
        {
            try
            {
                return new Reply(null, Normalizer.Normalize(await calls.CallAsync(request, step.As)));
            }
            catch (RpcException e) when (request is MemberAddRequest && e.Status.Detail == RecentlyRemovedError)
            {
                await Task.Delay(100);
            }
        }
    }

    static async Task<ulong> FindAsync(Calls calls, string address)
    {
        var list = (MemberListResponse)await calls.CallAsync(new MemberListRequest(), Concurrency.AdminUser);
        var peerUrl = address.Length > 0 ? address : calls.Member.PeerUrl;
        return list.Members.FirstOrDefault(member => member.PeerURLs.Contains(peerUrl))?.ID ?? UnknownMemberId;
    }

    string Address() => Addresses[random.Next(Addresses.Length)];

    string AddressOrOwn() => random.Next(6) == 0 ? "" : Address();
}
