using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol;

namespace Testing;

/// <summary>The memory limit for a member's keys, revisions and leases, as its clients see it.</summary>
public static class StateLimit
{
    /// <summary>The part of the limit from which new keys are rejected.</summary>
    public const double FullAt = 7.0 / 8;

    const string Refusal = "the memory budget for keys, revisions and leases is exhausted";

    public static Task<double> BytesAsync(MemberProcess member) =>
        member.MetricAsync("storecluster_memory_state_limit_bytes");

    public static Task<double> UsedBytesAsync(MemberProcess member) =>
        member.MetricAsync("storecluster_memory_state_bytes");

    /// <summary>Returns the limit once a new cluster has its feature level, on which the limit depends.</summary>
    public static async Task<double> OfNewClusterAsync(MemberProcess member)
    {
        await Wait.UntilAsync(async () =>
            await member.MetricAsync("storecluster_feature_level") >= FeatureLevels.Newest
        );
        return await BytesAsync(member);
    }

    /// <summary>Returns <c>false</c> if the limit rejects the write. Any other failure is thrown.</summary>
    public static async Task<bool> AdmitsAsync(Task write)
    {
        try
        {
            await write;
            return true;
        }
        catch (RpcException rejected)
            when (rejected.StatusCode == StatusCode.ResourceExhausted
                && rejected.Status.Detail.Contains(Refusal, StringComparison.Ordinal)
            )
        {
            return false;
        }
    }

    /// <summary>Returns a key that cannot be compressed. Keys with one prefix are ordered by their numbers.</summary>
    public static ByteString RandomKey(string prefix, int number, int length)
    {
        var key = new byte[length];
        new Random(number).NextBytes(key);
        Encoding.ASCII.GetBytes($"{prefix}{number:d8}", key);
        return UnsafeByteOperations.UnsafeWrap(key);
    }
}
