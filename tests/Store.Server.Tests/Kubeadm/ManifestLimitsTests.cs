using Store.Kubeadm;
using Store.Node.Memory;
using Xunit;

namespace Store.Server.Tests;

public sealed class ManifestLimitsTests
{
    [Theory]
    [InlineData("--quota-backend-bytes=5000", "512Mi", 512L << 20, 5000L)]
    [InlineData("--quota-backend-bytes=-1", "1G", 1_000_000_000L, 0L)]
    [InlineData("--memory-budget=300MiB", "2e9", 300L << 20, 2L << 30)]
    [InlineData("--memory-budget=0", "2e9", 2_000_000_000L, 2L << 30)]
    [InlineData("--memory-budget=0", "''", null, 2L << 30)]
    public void A_static_pod_determines_the_budget_and_the_quota(string flag, string limit, long? budget, long quota)
    {
        var manifest = new EtcdManifest(
            $$"""
            spec:
              containers:
                - name: etcd
                  image: etcd:3.5.0
                  command: [etcd, --name=a, --data-dir=/d, {{flag}},
                    "--initial-advertise-peer-urls=http://a:1", "--advertise-client-urls=http://a:2"]
                  resources: { limits: { memory: {{limit}} } }
                  volumeMounts: [{ name: data, mountPath: /d }]
              volumes: [{ name: data, hostPath: { path: /d } }]
            """
        );

        var (memory, quotaBytes) = ManifestLimits.Of(manifest);

        Assert.Equal((budget ?? MemoryBudget.Machine.Bytes, quota), (memory.Bytes, quotaBytes));
    }
}
