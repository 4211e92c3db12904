CXXFLAGS = -O2 -I/usr/include/boinc
LDLIBS = -lboinc_api -lboinc

percolation: percolation.o
	$(CXX) -o $@ $^ $(LDLIBS)
