using Xunit;

namespace Kubernetes.Tests;

/// <summary>The drop-in image for kubeadm, built from the store under test.</summary>
/// <param name="Archive">The absolute path of the image archive.</param>
sealed record EtcdImage(string Tag, string Archive)
{
    /// <summary>The value for etcd.local.imageRepository in kubeadm's configuration.</summary>
    public const string Repository = "localhost";

    static readonly Lazy<Task<EtcdImage>> Current = new(() => BuildAsync("current", ""));
    static readonly Lazy<Task<EtcdImage>> Next = new(() => BuildAsync("next", ".1"));

    public string Name => $"{Repository}/etcd:{Tag}";

    /// <summary>Returns the image with the tag that <c>make images</c> gives it.</summary>
    public static Task<EtcdImage> CurrentAsync() => Current.Value;

    /// <summary>Returns the same programs under a tag that kubeadm treats as a later version.</summary>
    public static Task<EtcdImage> NextAsync() => Next.Value;

    static async Task<EtcdImage> BuildAsync(string name, string suffix)
    {
        var scripts = Path.Combine(Testing.Repository.Root, ".ci");
        var tag = Shell.Run(Path.Combine(scripts, "etcd-tag")).Succeeded().Output.Trim() + suffix;
        var directory = Path.Combine(Testing.Repository.Root, "out", KubeadmHosts.Name, name);
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PROGRAMS"] = "made",
            ["BASES"] = "local",
            ["STORE_BIN"] = Binaries.Store,
            ["IMAGE_DIR"] = directory,
            ["ETCD_TAG"] = tag,
        };
        var built = await Shell.RunAsync(
            Path.Combine(scripts, "images"),
            ["etcd"],
            variables,
            TimeSpan.FromMinutes(10),
            cancellationToken: TestContext.Current.CancellationToken
        );
        built.Succeeded();
        return new(tag, Path.Combine(directory, "etcd.tar"));
    }
}
