# The source of benchmark.svg. `make pictures` sets "ratios" to a file with a label and a throughput ratio per line.
set terminal svg size 860,320 font "Helvetica,13" background "white"
set title "Throughput relative to etcd, by workload and concurrent requests (3 members, TLS; higher is better)"
set style data histograms
set style histogram clustered gap 1
set style fill solid noborder
set border 1
set bmargin 3.5
set xtics scale 0
set xrange [-0.6:*]
set yrange [0:*]
set offsets 0, -0.4, graph 0.1, 0
unset ytics
set key top left reverse Left samplen 1
plot ratios using (1):xtic(1) title "etcd" linecolor "#afb8c1", \
    "" using 2 title "StoreCluster" linecolor "#0969da", \
    "" using ($0 + 0.17):2:(sprintf("%.1fx", $2)) with labels offset 0, 0.6 notitle
