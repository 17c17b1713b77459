using System.Diagnostics;
using System.Globalization;

namespace Store.Kubeadm;

/// <summary>A process on this node, which may run in a container.</summary>
sealed record HostProcess(int Id)
{
    /// <summary>The program and its arguments. The list is empty once the process has exited.</summary>
    public string[] Command => Read("cmdline");

    public string[] Environment => Read("environ");

    /// <summary>The directory below which the files appear as the process sees them.</summary>
    public string Root => $"/proc/{Id}/root";

    /// <summary>A process holds its ports and file locks until its last thread has exited.</summary>
    public bool IsRunning
    {
        get
        {
            try
            {
                return Command is not [] || Directory.GetDirectories($"/proc/{Id}/task").Length > 1;
            }
            catch (IOException)
            {
                return false;
            }
        }
    }

    public static IEnumerable<HostProcess> FindAll(string program) =>
        from directory in Directory.EnumerateDirectories("/proc")
        let name = Path.GetFileName(directory)
        where name.All(char.IsAsciiDigit)
        let process = new HostProcess(int.Parse(name, CultureInfo.InvariantCulture))
        where process.Command is [var first, ..] && Path.GetFileName(first) == program
        select process;

    /// <summary>
    /// Returns whether a directory of this process is the host's directory. Mounts and symbolic links make the paths
    /// incomparable, so this method briefly creates a hidden file in one directory and looks for it in the other.
    /// </summary>
    public bool Sees(string hostDirectory, string ownDirectory)
    {
        if (!Directory.Exists(hostDirectory))
            return false;
        var name = $".probe-{Guid.NewGuid():N}";
        using var probe = File.Create(Path.Combine(hostDirectory, name), bufferSize: 1, FileOptions.DeleteOnClose);
        return File.Exists(Path.Join(Root, ownDirectory, name));
    }

    public void Kill()
    {
        try
        {
            using var process = Process.GetProcessById(Id);
            process.Kill();
        }
        catch (ArgumentException)
        {
            // The process has already exited.
        }
    }

    string[] Read(string file)
    {
        try
        {
            return File.ReadAllText($"/proc/{Id}/{file}").Split('\0', StringSplitOptions.RemoveEmptyEntries);
        }
        catch (IOException)
        {
            return [];
        }
    }
}
