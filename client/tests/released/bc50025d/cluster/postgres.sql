--
-- PostgreSQL database dump
--


-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;

--
-- Name: check_epoch(bigint); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.check_epoch(own bigint) RETURNS void
    LANGUAGE plpgsql
    AS $$
begin
    perform from fence where epoch = own for share;
    if not found then
        raise exception 'epoch % has ended: another coordinator is the leader', own;
    end if;
end $$;


--
-- Name: instr(text, text); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.instr(text, text) RETURNS integer
    LANGUAGE sql IMMUTABLE
    AS $_$select strpos($1, $2)$_$;


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: account; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.account (
    key bytea NOT NULL,
    body bytea NOT NULL
);


--
-- Name: act; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.act (
    number bigint NOT NULL,
    at bigint NOT NULL,
    by bytea NOT NULL,
    what text NOT NULL,
    scientist bytea
);


--
-- Name: called; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.called (
    unit bigint NOT NULL,
    host bigint NOT NULL
);


--
-- Name: claim; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.claim (
    singleton bigint NOT NULL,
    lineage text NOT NULL,
    token text NOT NULL
);


--
-- Name: computer; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.computer (
    host bigint NOT NULL,
    name text NOT NULL,
    is_listed bigint NOT NULL
);


--
-- Name: dispute; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.dispute (
    unit bigint NOT NULL,
    due_at bigint,
    body bytea NOT NULL
);


--
-- Name: evidence; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.evidence (
    host bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: fence; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.fence (
    epoch bigint NOT NULL
);


--
-- Name: grid; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.grid (
    singleton bigint DEFAULT 1 NOT NULL,
    key bytea NOT NULL,
    bucket text,
    is_paused bigint DEFAULT 0 NOT NULL,
    CONSTRAINT grid_singleton_check CHECK ((singleton = 1))
);


--
-- Name: helped; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.helped (
    volunteer bigint NOT NULL,
    job bigint NOT NULL,
    credit bigint NOT NULL,
    results bigint NOT NULL
);


--
-- Name: host; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.host (
    id bigint NOT NULL,
    key bytea NOT NULL,
    next_deadline_at bigint,
    volunteer bigint NOT NULL,
    compared bigint NOT NULL,
    seen_at bigint NOT NULL,
    body bytea NOT NULL,
    block bytea,
    forgotten bigint NOT NULL
);


--
-- Name: invite; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.invite (
    token bytea NOT NULL,
    body bytea NOT NULL,
    volunteer text
);


--
-- Name: job; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.job (
    id bigint NOT NULL,
    manifest bytea NOT NULL,
    submitter bytea NOT NULL,
    state bigint NOT NULL,
    body bytea NOT NULL,
    stored_bytes bigint NOT NULL,
    unindexed bytea
);


--
-- Name: leader; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.leader (
    epoch bigint NOT NULL,
    address text NOT NULL,
    expires_at timestamp with time zone NOT NULL
);


--
-- Name: ledger; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.ledger (
    seq bigint NOT NULL,
    unit bigint NOT NULL,
    number bigint NOT NULL,
    host bigint NOT NULL,
    volunteer bigint NOT NULL,
    kind bigint NOT NULL,
    amount bigint NOT NULL,
    at bigint NOT NULL,
    chain bytea NOT NULL
);


--
-- Name: links; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.links (
    job bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: manyhands_format; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.manyhands_format (
    step bigint NOT NULL
);


--
-- Name: merged; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.merged (
    volunteer bigint NOT NULL,
    owner bigint NOT NULL
);


--
-- Name: object; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.object (
    name text NOT NULL COLLATE pg_catalog."C",
    digest bytea NOT NULL,
    bytes bigint NOT NULL,
    state bigint NOT NULL,
    unused_since bigint
);


--
-- Name: paper; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.paper (
    job bigint NOT NULL,
    title text NOT NULL,
    address text NOT NULL,
    at bigint NOT NULL
);


--
-- Name: part; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.part (
    job bigint NOT NULL,
    host bigint NOT NULL,
    believed bigint NOT NULL,
    sampled bigint NOT NULL,
    audited bigint NOT NULL
);


--
-- Name: profile; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.profile (
    volunteer bigint NOT NULL,
    name text NOT NULL,
    team text NOT NULL
);


--
-- Name: published; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.published (
    job bigint NOT NULL
);


--
-- Name: remote; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.remote (
    host bigint NOT NULL,
    state text NOT NULL,
    detail text NOT NULL,
    can_resume bigint NOT NULL,
    command bigint NOT NULL,
    until bigint NOT NULL
);


--
-- Name: result; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.result (
    key bytea NOT NULL,
    unit bigint NOT NULL,
    inputs bytea
);


--
-- Name: secret; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.secret (
    manifest bytea NOT NULL,
    sealed bytea NOT NULL,
    kept_at bigint NOT NULL
);


--
-- Name: session; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.session (
    digest bytea NOT NULL,
    key bytea NOT NULL,
    kind bigint NOT NULL,
    serial bigint NOT NULL,
    until bigint NOT NULL
);


--
-- Name: showcase; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.showcase (
    job bigint NOT NULL,
    title text NOT NULL,
    summary text NOT NULL,
    link text NOT NULL,
    picture bytea NOT NULL
);


--
-- Name: summed; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.summed (
    rows bigint NOT NULL
);


--
-- Name: unit; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.unit (
    id bigint NOT NULL,
    state bigint NOT NULL,
    ready_at bigint,
    turn_host bigint,
    draw_at bigint,
    body bytea NOT NULL
);


--
-- Name: update_queue; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.update_queue (
    id bigint NOT NULL,
    body bytea NOT NULL
);


--
-- Name: volunteer; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.volunteer (
    id bigint NOT NULL,
    name text,
    joined_at bigint NOT NULL,
    merged_into bigint,
    link bytea,
    link_expires_at bigint,
    recovery bytea
);


--
-- Name: vouched; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.vouched (
    host bigint NOT NULL,
    unit bigint NOT NULL
);


--
-- Name: voucher; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.voucher (
    job bigint NOT NULL,
    host bigint NOT NULL,
    volunteer bigint NOT NULL,
    replicas bigint NOT NULL,
    credit bigint NOT NULL
)
WITH (fillfactor='70');


--
-- Name: work; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.work (
    period bigint NOT NULL,
    volunteer bigint NOT NULL,
    credit bigint NOT NULL,
    results bigint NOT NULL
);


--
-- Data for Name: account; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.account (key, body) FROM stdin;
\\x79ab30ad9d6b8a86993f35082ba176754fccec209dd1a32225b17fbe69172cbf	\\x0a0870677674626c6d35109cd3d3ffad341802200a3802
\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	\\x0a086f70657261746f7210f6d2d3ffad341801
\.


--
-- Data for Name: act; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.act (number, at, by, what, scientist) FROM stdin;
1	1799053699463	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	created invite 25da08d8 for a scientist, valid for 1 use	\N
2	1799053699561	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	created invite 5ab95f2a for a worker, valid for 1 use	\N
3	1799053699620	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	created invite 7ce4578f for a worker, valid for 1 use	\N
4	1799053700073	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	created invite 7a7fc854 for a worker, valid for 1 use	\N
5	1799053700127	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	created invite deb507f2 for a worker, valid for 1 use	\N
6	1799053700181	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	created invite 04a97eda for a worker, valid for 1 use	\N
7	1799053701610	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	granted the role `operate`	\\x79ab30ad9d6b8a86993f35082ba176754fccec209dd1a32225b17fbe69172cbf
8	1799053701612	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	changed the quota: share 2, maximum open jobs 10	\\x79ab30ad9d6b8a86993f35082ba176754fccec209dd1a32225b17fbe69172cbf
\.


--
-- Data for Name: called; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.called (unit, host) FROM stdin;
\.


--
-- Data for Name: claim; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.claim (singleton, lineage, token) FROM stdin;
1	7726876785379985647/16385	b97ab34d8b7d68779ebae9578dc8430c
\.


--
-- Data for Name: computer; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.computer (host, name, is_listed) FROM stdin;
\.


--
-- Data for Name: dispute; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.dispute (unit, due_at, body) FROM stdin;
\.


--
-- Data for Name: evidence; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.evidence (host, body) FROM stdin;
\.


--
-- Data for Name: fence; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.fence (epoch) FROM stdin;
0
\.


--
-- Data for Name: grid; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.grid (singleton, key, bucket, is_paused) FROM stdin;
1	\\x8fdd71411a8187460d10ed095f1775044cd46dc2c7d9da170adc73d935c7b1dc	s3://science/grid	0
\.


--
-- Data for Name: helped; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.helped (volunteer, job, credit, results) FROM stdin;
1	1	0	0
2	1	0	0
3	1	71	1
3	2	71	1
4	1	142	2
4	2	71	1
5	1	71	1
5	2	71	1
\.


--
-- Data for Name: host; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.host (id, key, next_deadline_at, volunteer, compared, seen_at, body, block, forgotten) FROM stdin;
1	\\x5078aeca302cbd645c28acdea48fb4a9a9aa0eac47f18f9aa9009f6d0afe5d05	\N	1	0	1799053700045	\\x080112076d616c6c6f72791a3108011080808080011a05020304050622067838365f36342a056c696e7578320f6d616e7968616e647320302e332e30380120f2e0d3ffad342a0400010000408fd4d3ffad3448cdd7d3ffad3468808080802072020801	\N	0
2	\\xaf93a6e1a2a575efe7d6c0a9533524550baac64b0d9b57ec1513d827406fe825	\N	2	0	1799053700049	\\x0802120574727564791a3108011080808080011a05020304050622067838365f36342a056c696e7578320f6d616e7968616e647320302e332e30380120f2e0d3ffad342a040001000040c3d4d3ffad3448d1d7d3ffad3468808080802072020801	\N	0
3	\\x67ca2a4498437db9d8d5200592fc4892066d4b73af2c70bd58280cad058f9a7e	1799053714919	3	1	1799053704919	\\x080312036164611a3108021080808080011a05020304050622067838365f36342a056c696e7578320f6d616e7968616e647320302e332e3038012a0402000000308e013a150804100120e7cbd4ffad34289ca5eda8ae343088403a150804100320e7cbd4ffad34289ca5eda8ae343088403a120804100420e7cbd4ffad3428d2a5eda8ae344091d8d3ffad3448d7fdd3ffad3472021001	\N	0
4	\\x591c0ed6f689f2ae06e4a68460e425f1c5356510ce20ad68cf8b15a23bd355c8	\N	4	2	1799053701368	\\x0804120567726163651a3108011080808080011a05020304050622067838365f36342a056c696e7578320f6d616e7968616e647320302e332e3038012a040300000030d50140bed8d3ffad3448f8e1d3ffad3472021002	\N	0
5	\\x8d743c0d9a39c2c41af14a37d4188b6f9142991aab4271d761cffb98e478ebba	\N	5	1	1799053701439	\\x08051204656d6d791a3108011080808080011a05020304050622067838365f36342a056c696e7578320f6d616e7968616e647320302e332e3038012a0402000000308e014093d9d3ffad3448bfe2d3ffad3472021001	\N	0
\.


--
-- Data for Name: invite; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.invite (token, body, volunteer) FROM stdin;
\\x04a97eda5c4bbe107121bc797edd801f8a48cc00094857a838eab714ea7da63f	\\x1204656d6d7920d1e085a0b034	emmy
\\x25da08d883c5f37860c91fc06026156800ee65ec80f056e2cb39143ca29d283b	\\x080120feda85a0b034	\N
\\x516c3b9cd762ae1d0d8631e1e479b50f6279088166653e530a4efc05f733fac5	\\x080120ffffffffffffffffff01	\N
\\x5ab95f2a53bac1ffc1bfe586750e871f1093d7aea9863aa483ef037e1a7dd429	\\x12076d616c6c6f727920e5db85a0b034	mallory
\\x7a7fc854fabc003ad1018c6fe766fd927dc6d83f3c77cd221389dcce88dd32b0	\\x120361646120e7df85a0b034	ada
\\x7ce4578fcc311c9d56c5425c3478df84fdb5cd96a8ffd21edd408ec7a9b24e5b	\\x1205747275647920a0dc85a0b034	trudy
\\xdeb507f204d7e5ef0d30ba1e70a7243ff68842571cb5a4f1b5c341d7f69d3497	\\x12056772616365209ce085a0b034	grace
\.


--
-- Data for Name: job; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.job (id, manifest, submitter, state, body, stored_bytes, unindexed) FROM stdin;
1	\\xd28f17570f42fc9adbc484f8d6f49e3134834d521593f3e881249f0023013537	\\x79ab30ad9d6b8a86993f35082ba176754fccec209dd1a32225b17fbe69172cbf	3	\\x0a40698a6bfed40234d4db80232459dfb6eed9b032bb6008842e7d4ae1caa1fc32641a5e96bbbe3c7812a17fc0d70ec1642b5c477e10add545c8ef66bc1de4af070c120866696e6973686564180220012880804030023a2d08021008188088b2a00220c0cf242880b8992930808080203880800440014a0d0880c2d72f10a08d0618a09c0142060000000200004a05080400020050e5d4d3ffad345884e2d3ffad3468f7f7a091f3ffbcf59d01700292010102e00101f201260a2014492a9829fc6685c7a145742cbe5a3c14aad74dba566863a6f94529f7615bf218808040	808	\N
2	\\xd14dae6d7a670ce077b7d062893ffd6fd1fccaa199dc066b58e60e26dbcf378b	\\x79ab30ad9d6b8a86993f35082ba176754fccec209dd1a32225b17fbe69172cbf	3	\\x0a40f4ed1359be9b4b811bc614dc6afab6bb814a6b57dc304fc9647b2cb1832057b3c0120d20b82477dd6213a6d02cbff3298902f4d9dbe7f1bc88dc8f37ed159b0512066361756768741801200128808080800130023a1c08031009188088b2a00220c0cf242880b8992930808080203880800442060000000100004a05050302000050a5d7d3ffad3458f2e0d3ffad34e00101f201280a2052f7d8cc68012fa10832a2d5dad5ea9a4359243630b31e19df178e58279ec744188080808001	842	\N
3	\\x44709986546039037090437cdc2eca2c13c47e42379951b3dd35e8810d4fb618	\\x79ab30ad9d6b8a86993f35082ba176754fccec209dd1a32225b17fbe69172cbf	2	\\x0a4047686f8aa8b02d7b44e5a050dcf944547215b9a0771a5c5fa14239070e9370a089dd4859bcec8e372eb46eb87ed463d17614b0211be2790bf596df877e8c110f120963616e63656c6c65641801200128808080800130023a1c08021008188088b2a00220c0cf242880b8992930808080203880800442060000000000014a05020000000050b8e2d3ffad3458f1e2d3ffad34e00101f201280a2014492a9829fc6685c7a145742cbe5a3c14aad74dba566863a6f94529f7615bf2188080808001	10701	\N
4	\\x9bb9dd25e41b9358433ba09b349aa8eab969f10db6302c4d02595bff8071a625	\\x79ab30ad9d6b8a86993f35082ba176754fccec209dd1a32225b17fbe69172cbf	0	\\x0a40ba59bcb4809db2bd840a9caad78f49c2a8101a7829f3fcf54d52b1df496806ccddb77d9414a8f5d38e00697ecb6f040cca42bbe934b6f3e676631f4f7f26640712046f70656e1805200128808080800130033a18080210081880b8992920904e2880dddb013080804038800842060005000000004a05050000000050f3e5d3ffad3492010105f201280a20332db1a8e201e5bb5bca093ae6b539084b32f73569fdd93693531f9650fc7933188080808001	1794	\N
\.


--
-- Data for Name: leader; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.leader (epoch, address, expires_at) FROM stdin;
0		-infinity
\.


--
-- Data for Name: ledger; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.ledger (seq, unit, number, host, volunteer, kind, amount, at, chain) FROM stdin;
1	4294967296	0	1	1	0	71	1799053699914	\\xc3ca3421dea79b00eb008291c5bdc81239f348d14e5f1b15f398d39b3d66efd2
2	4294967296	1	2	2	0	71	1799053699914	\\xbfaea780d573b07a33079f62d193ad57b94084f3580640ffc254ac3c10764a25
3	4294967297	0	1	1	0	71	1799053699943	\\x0d093ce68f7069ae5c0ebbe4e2b5b53df7e6cdbe498bb94c4720ffb1fc068c2d
4	4294967297	1	2	2	0	71	1799053699943	\\x4574d586b191b27d245ab8d634c1ed4361f33a14439e3d5013203e9a482baf34
5	8589934592	2	4	4	0	71	1799053701234	\\x511815f502b20f957bfd7c15dc90fdea790895dd20d0982fb3ef6329f70d4188
6	8589934592	3	5	5	0	71	1799053701234	\\x87d910b4cc1815568c61ea7bb1fce3c3113b8a36f9c86f6659af47814d128095
7	8589934592	4	3	3	0	71	1799053701234	\\xb801c1a99488b8ed013389466b6c7a2b781fa4b354a5922f3076056063043e8e
8	4294967296	0	1	1	1	71	1799053701245	\\x5d5ca011b47fdf93a5d2730802c509b447b4c72a4536479eb1ee68f63a5612ab
9	4294967296	1	2	2	1	71	1799053701245	\\x818cab34d36df579db075e9ab208dfc712091403dc1591043dd235b0f0e03352
10	4294967297	0	1	1	1	71	1799053701245	\\x268eac04e4b71f4f2a10bcbbdabe796fe71eacbba63ef2704e11f8f6bf165ef5
11	4294967297	1	2	2	1	71	1799053701245	\\x151e6d1966f2f274a647008367683cfbf46a0e42182c0ee1d7145293a99a0a21
12	4294967296	2	4	4	0	71	1799053701318	\\x52aa58c9c1879ce1fce5f712078d38d759c58b15a9c7e2bf66543a73bc667805
13	4294967296	3	5	5	0	71	1799053701318	\\x87055cf085719d27a8513d55ecab0d14bc5bde978f043a29653871dbcc023fd2
14	4294967297	2	3	3	0	71	1799053701368	\\x685e87e672d0e55078e66ad085d6d3b8da52d2535b91121c34f29ddf73b1b566
15	4294967297	3	4	4	0	71	1799053701368	\\xa81d835b1a3452a3310e15b26c03131c53f4189ad9d9d5f324716f115be64df5
\.


--
-- Data for Name: links; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.links (job, body) FROM stdin;
\.


--
-- Data for Name: manyhands_format; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.manyhands_format (step) FROM stdin;
1
2
3
4
5
\.


--
-- Data for Name: merged; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.merged (volunteer, owner) FROM stdin;
\.


--
-- Data for Name: object; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.object (name, digest, bytes, state, unused_since) FROM stdin;
blobs/b35d4ab392fb952c8d7625efbfaff8af2c8cebf20d1ff9784a8ffe08dc667e12.4550774893ed210adf782a8b7bfb1d65	\\xb35d4ab392fb952c8d7625efbfaff8af2c8cebf20d1ff9784a8ffe08dc667e12	1	1	\N
blobs/44709986546039037090437cdc2eca2c13c47e42379951b3dd35e8810d4fb618.f0e43cf84739c42241d87f95e1638d74	\\x44709986546039037090437cdc2eca2c13c47e42379951b3dd35e8810d4fb618	148	1	\N
blobs/600bbf0d2198f86a3b3b0ad8f8869c24dfbbd20b53357e4f99162ab34df49be6.2cea096948940e282dd4bf58c5cfd8e3	\\x600bbf0d2198f86a3b3b0ad8f8869c24dfbbd20b53357e4f99162ab34df49be6	9999	1	\N
blobs/d14dae6d7a670ce077b7d062893ffd6fd1fccaa199dc066b58e60e26dbcf378b.17a49e2843cfbf1e3702301b600e682e	\\xd14dae6d7a670ce077b7d062893ffd6fd1fccaa199dc066b58e60e26dbcf378b	271	1	\N
blobs/f596f2b271078fb5be64b7594d71695f477a610cd08326caff9bb3b9df661e42.0722f987e991d4061a696d00bf101521	\\xf596f2b271078fb5be64b7594d71695f477a610cd08326caff9bb3b9df661e42	1548	1	\N
blobs/994b745c629153291ed440587296ce654d1096e1384795f0f9f428e8ea02fb7e.c4796361d7c824af74a2a209b2e81bf5	\\x994b745c629153291ed440587296ce654d1096e1384795f0f9f428e8ea02fb7e	554	1	\N
blobs/44555a47b1b8b731b3479b14be2e2669215e0e1f7877c9f540ee5ad8d565051e.ce4c3671e4f612d986e3557a24d9096d	\\x44555a47b1b8b731b3479b14be2e2669215e0e1f7877c9f540ee5ad8d565051e	200	1	\N
blobs/c2f4c6ca7005cc789c6c952f3087151b1f3ff1810f57dca710820aadf11506ad.be00ce8cd064cd950295042790351cb9	\\xc2f4c6ca7005cc789c6c952f3087151b1f3ff1810f57dca710820aadf11506ad	3	1	\N
blobs/cf9bb3502e31d7584a6f7363db6b95bd6eb941796ef87a0e90d73349819ae04a.fcc3f47f44f6b66559a4882bc6b885e7	\\xcf9bb3502e31d7584a6f7363db6b95bd6eb941796ef87a0e90d73349819ae04a	950	1	\N
blobs/d94d0775cdfc66b0a50c0a54e5a9c35526357f268026c582f52bf776f9af4273.a628804eb0c7b3d9c1b81945a4216546	\\xd94d0775cdfc66b0a50c0a54e5a9c35526357f268026c582f52bf776f9af4273	2	1	\N
blobs/9bb9dd25e41b9358433ba09b349aa8eab969f10db6302c4d02595bff8071a625.3498a7a41cf77b524d51501c377c1b03	\\x9bb9dd25e41b9358433ba09b349aa8eab969f10db6302c4d02595bff8071a625	560	1	\N
blobs/6ea4d403dd7d46f7a4b9b9e5070926e03ddd169ae16eabc6814771b569584de3.a3c8acfd066cb66bb66acd4e1852861c	\\x6ea4d403dd7d46f7a4b9b9e5070926e03ddd169ae16eabc6814771b569584de3	1	1	\N
blobs/aa2ba96cfe68bcee5a030b826d71e4ce0d5b11d40ae7159589bed6768a463c6b.8db3c4d571bb3a127b9451442941d266	\\xaa2ba96cfe68bcee5a030b826d71e4ce0d5b11d40ae7159589bed6768a463c6b	1571	1	\N
blobs/c7e239758b1c4c7f76e3269a86443f34e7a3625228d349a53ee2940086b34ffe.b91975459fc034779c0597f50e31bd31	\\xc7e239758b1c4c7f76e3269a86443f34e7a3625228d349a53ee2940086b34ffe	450	1	\N
blobs/d28f17570f42fc9adbc484f8d6f49e3134834d521593f3e881249f0023013537.302d2c9545d41b1974af005c8dcf9254	\\xd28f17570f42fc9adbc484f8d6f49e3134834d521593f3e881249f0023013537	221	1	\N
blobs/f7692eca4a6b5ca6f79f71a66fc514d9050a58776ea5bc18f2094d7de0a25d26.fb11e5c7a78aef6d344340ecd8545dde	\\xf7692eca4a6b5ca6f79f71a66fc514d9050a58776ea5bc18f2094d7de0a25d26	950	1	\N
\.


--
-- Data for Name: paper; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.paper (job, title, address, at) FROM stdin;
\.


--
-- Data for Name: part; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.part (job, host, believed, sampled, audited) FROM stdin;
1	1	0	0	0
1	3	1	1	0
1	4	1	1	0
\.


--
-- Data for Name: profile; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.profile (volunteer, name, team) FROM stdin;
3	Ada Übung	Night Owls
\.


--
-- Data for Name: published; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.published (job) FROM stdin;
\.


--
-- Data for Name: remote; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.remote (host, state, detail, can_resume, command, until) FROM stdin;
\.


--
-- Data for Name: result; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.result (key, unit, inputs) FROM stdin;
\.


--
-- Data for Name: secret; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.secret (manifest, sealed, kept_at) FROM stdin;
\\x9bb9dd25e41b9358433ba09b349aa8eab969f10db6302c4d02595bff8071a625	\\xd07924aa57b623a39a149c09a1173cbdf2908ddfa6cdc049d3458f8b3bc9c2747563ef973a7b8c3b00eab6c47cdbd0ca8053b6ba0696502cc5d0b9ce	1799053714789
\.


--
-- Data for Name: session; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.session (digest, key, kind, serial, until) FROM stdin;
\.


--
-- Data for Name: showcase; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.showcase (job, title, summary, link, picture) FROM stdin;
\.


--
-- Data for Name: summed; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.summed (rows) FROM stdin;
15
\.


--
-- Data for Name: unit; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.unit (id, state, ready_at, turn_host, draw_at, body) FROM stdin;
4294967296	2	\N	\N	\N	\\x080212e3010801100128e3d5d3ffad34428e010a2c0a067374646f7574122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a584714088618080a290a0373756d122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a58471408861808122032e0473ef69df1c12dbac06fa2945bc0f3eaf036375ae25f117b7936a80a753e1a11080e10111880800420a2bbb021280238016800a201420a4084d8f2b565228420f61e0ca2409975beb7ce1d8441207a9c52e31980fb52e6dd548cba032646992b61d0b65f366338f1e01967ff3d1e689305bd23411a46280712e5010802100218012890d6d3ffad34428e010a2c0a067374646f7574122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a584714088618080a290a0373756d122014f0cc945c968ee93d29369f685394a3490c82e83771baf7bd6e3a58471408861808122032e0473ef69df1c12dbac06fa2945bc0f3eaf036375ae25f117b7936a80a753e1a11080d100d1880800420a2bbb021280238016800a201420a40e42f6d6402ac32bfce497b2d85c91781f79a3659f1055eeb59ffcb255e80c74ec2632f8942d274c656c6b4617343dd7fb08849a00a8607f1de900944e0b4760e12fb010804100418022889e1d3ffad3442a4010a360a067374646f7574122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f180822083026cc4cb426a1470a330a0373756d122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f180822083026cc4cb426a1471220e0cce04c469c56a3eb837cf8cd41b58122a5ed4a34f1d8f42a0df40bda5d351a1a11080b10231880800420a2bbb0212802380120016801a201420a400604f2e3ade1de842a002aa2ac09a73996e1c234a2c6e4bdd7f5e393be6b742ad975280e3d50db8557bdf4df4f776ba89e7dca9f4854ef2300b4dc2cb19bb60d12e701080510051803288de1d3ffad344290010a2c0a067374646f7574122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f18080a290a0373756d122014fab2c41b16a2e04c5373ee163cfb7581f72962750bebcfa5fc74b75995752f18081220e0cce04c469c56a3eb837cf8cd41b58122a5ed4a34f1d8f42a0df40bda5d351a1a11080c100e1880800420a2bbb0212802380120016801a201420a40871123b74ce86cd329b5f41dc120d217ae68a4b869050c111bba79c771f7a204adfad8197c336b40c7c0af784f3d90231bc717cfbe496d88bbc49a224bb78d0b30014003
4294967297	2	\N	\N	\N	\\x080212e3010801100128a6d6d3ffad34428e010a2c0a067374646f757412205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918080a290a0373756d12205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918081220a4e23471ef8ec11656ba715a8c07a85d37b1b518918cc0d72c78025abdab623e1a11080c100c1880800420a2bbb021280238016800a201420a40af73945207eaef83957154080ae9e2e8e7c5fd9b501cfd63e5b3e11ecf5c7c2619a80e782572ad6ccafe645292dca4e0d8d348541b70e1e5394a614bbb10c70e12e50108021002180128ccd6d3ffad34428e010a2c0a067374646f757412205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918080a290a0373756d12205e16ebd36d38bf65efa29bbe66fd0654dcf5974c7afd5b30466dcbae6163601918081220a4e23471ef8ec11656ba715a8c07a85d37b1b518918cc0d72c78025abdab623e1a11080c100d1880800420a2bbb021280238016800a201420a40a07d69e641232c8d76b02613c64e4623488dcf0b41b3f8646edd651653527423525a9fea524663e13889e0514133b88bb2ca07f7e9e1373560760df3ce04ee0912fb010803100318022895e1d3ffad3442a4010a360a067374646f757412209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd745418082208f2cecd02bad642a70a330a0373756d12209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd745418082208f2cecd02bad642a712206d6c7ae99e2ebf6b8d6383710b15196a31ef424323180a1345a62abea1430a7c1a11080b100d1880800420a2bbb0212802380120016801a201420a40f2f67755c9159dadc480997744ff4ef116c224089094f6db1e8f2515facee3e105d348b5ec4b7b07263c543b5b4af166eb5fb1cd64fc5b29f8b8ab36ffd5190512e70108041004180328cfe1d3ffad344290010a2c0a067374646f757412209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd745418080a290a0373756d12209d874601d707d57dff4f7f842c843767832dddee6f97951237b8ca5d63bd7454180812206d6c7ae99e2ebf6b8d6383710b15196a31ef424323180a1345a62abea1430a7c1a11080c101b1880800420a2bbb0212802380120016801a201420a40bd19fdb431830aabafb7316348138270644a1e60a57556d580f4a3691ed7ad5ed9bc4fc88b2555c179a55df0f4cdf865be3a36f8c6e73371eaeb08d2cedbc40830014003
8589934592	2	\N	\N	\N	\\x080212b9010801100128a8d7d3ffad3442650a2c0a067374646f757412208edb692a68fd0038c8be999aab52acfb03385083c2f0c57cf15d1e9b2d1789f2180812205a87d2ce96cba15eccad609c069388f2cdf4036519a07d65cda06c7932ab931e1a11080c10111880800420a2bbb0212802380120026800a201420a401b97cf9b7eae38116cb1d9461836543f8b4fe62786159ff4464a2e298de2ec0734603734522ac9b1f066baecaceb0724524a21197297a79a999eb7b23ffcaf0d12bb0108021002180128abd7d3ffad3442650a2c0a067374646f757412208edb692a68fd0038c8be999aab52acfb03385083c2f0c57cf15d1e9b2d1789f2180812205a87d2ce96cba15eccad609c069388f2cdf4036519a07d65cda06c7932ab931e1a11080c10121880800420a2bbb0212802380120026800a201420a40831257c055d87c77eee2c795bfa89ba5a6defdaa28c4eb0aab8a6faa94c3aa3207761eeec78a63e63b01993399c4075b36d35089734cb289e38c5a407615b80012c5010804100418022887dad3ffad34426f0a360a067374646f757412209b0cb360cf28b4fb262885fe43cc032e6c54b69b4311911ba5098aee23273a5a1808220846a886d17ee6b87b12200e7e30bd0abcf5a02625cfac61ce643e65147d7517fa2a421cb1d6ed9a1e25dc1a11080c100e1880800420a2bbb0212802380120016801a201420a403494bfa9323d0a7227608e4ad127bf4e61a0a83c72b8f62bc160d0ef6682f3223a9d7161b074ebf9babba6179e56c6c827544d01d2e84400919bd0af0f5ee80a12bb0108051005180328d8dad3ffad3442650a2c0a067374646f757412209b0cb360cf28b4fb262885fe43cc032e6c54b69b4311911ba5098aee23273a5a180812200e7e30bd0abcf5a02625cfac61ce643e65147d7517fa2a421cb1d6ed9a1e25dc1a11080b100c1880800420a2bbb0212802380120016801a201420a401bf8fb9b5ae10a4cf4345e7c404a59cd36b44d61f82f7a9426afbdfc5acbd310101154e1c099b4199728888fabf3259190f37d8d32ee58be96ad3f9f73a2600812bb0108031003180428ffdfd3ffad3442650a2c0a067374646f757412209b0cb360cf28b4fb262885fe43cc032e6c54b69b4311911ba5098aee23273a5a180812200e7e30bd0abcf5a02625cfac61ce643e65147d7517fa2a421cb1d6ed9a1e25dc1a11080c100f1880800420a2bbb0212802380120016801a201420a40387f235505d41fd42ca11d0131c99c85def6937765775bb2ca60fb70edbba298664485a28244782612a6cc56f7626ff3617f089417143215587557045dd1470e
12884901888	4	\N	\N	\N	\\x120f0803100328bae2d3ffad3458016800121108051005180128bfe2d3ffad3458016800
17179869184	0	1799053702812	\N	\N	\\x12c10108031003289cedd3ffad34426d0a360a067374646f7574122056bcdf04787e6f77f27e97ced03f732c41ef215db767c3f4fbf072175c5387d1180822082902e25c22d93b92122003d3ff0f87bb6164538d1c3fb24837811fd967cfbcff6eae40fc0e870973d6421a11080c100d1880800420a2bbb021280238016800a201420a407ec55d251bf6e3e467ddefb89710dd8b51bcb4023166fdd27aa3903b8783c31979d75c2c1d724d1cca72d8cf36272414c2eeb9e1837a2c07141401fa04125d0c
17179869185	0	1799053702812	\N	\N	\\x125908031003289cedd3ffad343a4a0a20aa2ba96cfe68bcee5a030b826d71e4ce0d5b11d40ae7159589bed6768a463c6b109f0118a30c2220a79d602b8cd35b385fe64bfb71a31a39cb6f1a5342913eab0b71d7ef881cb37a6800
17179869186	0	1799053702812	\N	\N	\\x12c90108031003289cedd3ffad3442750a3e0a067374646f757412201a0bc2ffac4426239db46cd21c309bd3c80f943c8fe41604091e4e4b99dc475318102210c08d0baade30272b40c56edaddfe7516122059c63f65420ccfdc8e766c3cfa7d7a82bbfe8506ef2f0111acfd6469678503c21a11081710181880800420b3f6e042280338016800a201420a404a3261da3fbdaab89634a346db86cf2dcbb7160f202eb553ffde7ac87437c4319ce926e1770368561df3d7c62f97d8275ef41d0b4bf90c1c11952a98bd94ba04
17179869187	0	1799053702812	\N	\N	\\x125908031003289cedd3ffad343a4a0a20f596f2b271078fb5be64b7594d71695f477a610cd08326caff9bb3b9df661e42109f01188c0c22208423e7f0a93595e0ea49f6e4d15a5a443954e215c54af5f20fb3a8e9122a488a6800
17179869188	0	1799053702866	\N	\N	\\x120d0803100328d2edd3ffad346800
\.


--
-- Data for Name: update_queue; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.update_queue (id, body) FROM stdin;
\.


--
-- Data for Name: volunteer; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.volunteer (id, name, joined_at, merged_into, link, link_expires_at, recovery) FROM stdin;
1	mallory	1799053699599	\N	\N	\N	\N
2	trudy	1799053699651	\N	\N	\N	\N
3	ada	1799053700113	\N	\N	\N	\N
4	grace	1799053700158	\N	\N	\N	\N
5	emmy	1799053700243	\N	\N	\N	\N
\.


--
-- Data for Name: vouched; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.vouched (host, unit) FROM stdin;
1	4294967296
1	4294967297
2	4294967296
2	4294967297
3	4294967297
3	8589934592
4	4294967296
4	4294967297
4	8589934592
5	4294967296
5	8589934592
\.


--
-- Data for Name: voucher; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.voucher (job, host, volunteer, replicas, credit) FROM stdin;
1	1	1	0	0
1	2	2	0	0
1	3	3	1	71
1	4	4	2	142
1	5	5	1	71
2	3	3	1	71
2	4	4	1	71
2	5	5	1	71
\.


--
-- Data for Name: work; Type: TABLE DATA; Schema: public; Owner: -
--

COPY public.work (period, volunteer, credit, results) FROM stdin;
-20819	0	497	7
-20819	1	0	0
-20819	2	0	0
-20819	3	142	2
-20819	4	213	3
-20819	5	142	2
0	0	497	7
0	1	0	0
0	2	0	0
0	3	142	2
0	4	213	3
0	5	142	2
20822	0	497	7
20822	1	0	0
20822	2	0	0
20822	3	142	2
20822	4	213	3
20822	5	142	2
\.


--
-- Name: account account_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.account
    ADD CONSTRAINT account_pkey PRIMARY KEY (key);


--
-- Name: act act_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.act
    ADD CONSTRAINT act_pkey PRIMARY KEY (number);


--
-- Name: called called_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.called
    ADD CONSTRAINT called_pkey PRIMARY KEY (unit, host);


--
-- Name: claim claim_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.claim
    ADD CONSTRAINT claim_pkey PRIMARY KEY (singleton);


--
-- Name: computer computer_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.computer
    ADD CONSTRAINT computer_pkey PRIMARY KEY (host);


--
-- Name: dispute dispute_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.dispute
    ADD CONSTRAINT dispute_pkey PRIMARY KEY (unit);


--
-- Name: evidence evidence_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.evidence
    ADD CONSTRAINT evidence_pkey PRIMARY KEY (host);


--
-- Name: fence fence_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.fence
    ADD CONSTRAINT fence_pkey PRIMARY KEY (epoch);


--
-- Name: grid grid_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.grid
    ADD CONSTRAINT grid_pkey PRIMARY KEY (singleton);


--
-- Name: helped helped_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.helped
    ADD CONSTRAINT helped_pkey PRIMARY KEY (volunteer, job);


--
-- Name: host host_key_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.host
    ADD CONSTRAINT host_key_key UNIQUE (key) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: host host_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.host
    ADD CONSTRAINT host_pkey PRIMARY KEY (id);


--
-- Name: invite invite_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.invite
    ADD CONSTRAINT invite_pkey PRIMARY KEY (token);


--
-- Name: job job_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.job
    ADD CONSTRAINT job_pkey PRIMARY KEY (id);


--
-- Name: leader leader_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.leader
    ADD CONSTRAINT leader_pkey PRIMARY KEY (epoch);


--
-- Name: ledger ledger_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.ledger
    ADD CONSTRAINT ledger_pkey PRIMARY KEY (seq);


--
-- Name: links links_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.links
    ADD CONSTRAINT links_pkey PRIMARY KEY (job);


--
-- Name: manyhands_format manyhands_format_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.manyhands_format
    ADD CONSTRAINT manyhands_format_pkey PRIMARY KEY (step);


--
-- Name: merged merged_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.merged
    ADD CONSTRAINT merged_pkey PRIMARY KEY (volunteer);


--
-- Name: object object_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.object
    ADD CONSTRAINT object_pkey PRIMARY KEY (name);


--
-- Name: paper paper_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.paper
    ADD CONSTRAINT paper_pkey PRIMARY KEY (job);


--
-- Name: part part_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.part
    ADD CONSTRAINT part_pkey PRIMARY KEY (job, host);


--
-- Name: profile profile_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.profile
    ADD CONSTRAINT profile_pkey PRIMARY KEY (volunteer);


--
-- Name: published published_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.published
    ADD CONSTRAINT published_pkey PRIMARY KEY (job);


--
-- Name: remote remote_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.remote
    ADD CONSTRAINT remote_pkey PRIMARY KEY (host);


--
-- Name: result result_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.result
    ADD CONSTRAINT result_pkey PRIMARY KEY (key, unit);


--
-- Name: secret secret_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.secret
    ADD CONSTRAINT secret_pkey PRIMARY KEY (manifest);


--
-- Name: session session_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.session
    ADD CONSTRAINT session_pkey PRIMARY KEY (digest);


--
-- Name: showcase showcase_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.showcase
    ADD CONSTRAINT showcase_pkey PRIMARY KEY (job);


--
-- Name: summed summed_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.summed
    ADD CONSTRAINT summed_pkey PRIMARY KEY (rows);


--
-- Name: unit unit_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.unit
    ADD CONSTRAINT unit_pkey PRIMARY KEY (id);


--
-- Name: update_queue update_queue_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.update_queue
    ADD CONSTRAINT update_queue_pkey PRIMARY KEY (id);


--
-- Name: volunteer volunteer_name_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.volunteer
    ADD CONSTRAINT volunteer_name_key UNIQUE (name) DEFERRABLE INITIALLY DEFERRED;


--
-- Name: volunteer volunteer_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.volunteer
    ADD CONSTRAINT volunteer_pkey PRIMARY KEY (id);


--
-- Name: vouched vouched_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.vouched
    ADD CONSTRAINT vouched_pkey PRIMARY KEY (host, unit);


--
-- Name: voucher voucher_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.voucher
    ADD CONSTRAINT voucher_pkey PRIMARY KEY (job, host);


--
-- Name: work work_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.work
    ADD CONSTRAINT work_pkey PRIMARY KEY (period, volunteer);


--
-- Name: called_host; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX called_host ON public.called USING btree (host, unit);


--
-- Name: dispute_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX dispute_due ON public.dispute USING btree (due_at, unit) WHERE (due_at IS NOT NULL);


--
-- Name: host_due; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_due ON public.host USING btree (next_deadline_at, id) WHERE (next_deadline_at IS NOT NULL);


--
-- Name: host_standing; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_standing ON public.host USING btree (compared) WHERE (compared > 0);


--
-- Name: host_volunteer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX host_volunteer ON public.host USING btree (volunteer, id) WHERE (forgotten = 0);


--
-- Name: invite_volunteer; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX invite_volunteer ON public.invite USING btree (volunteer) WHERE (volunteer IS NOT NULL);


--
-- Name: job_by_manifest; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_manifest ON public.job USING btree (manifest, id);


--
-- Name: job_by_state; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_state ON public.job USING btree (state, id);


--
-- Name: job_by_submitter; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_by_submitter ON public.job USING btree (submitter, id);


--
-- Name: job_unindexed; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX job_unindexed ON public.job USING btree (unindexed, id) WHERE (unindexed IS NOT NULL);


--
-- Name: object_live; Type: INDEX; Schema: public; Owner: -
--

CREATE UNIQUE INDEX object_live ON public.object USING btree (digest) WHERE (state = 1);


--
-- Name: profile_by_team; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX profile_by_team ON public.profile USING btree (lower(team));


--
-- Name: session_by_end; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX session_by_end ON public.session USING btree (until);


--
-- Name: session_by_key; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX session_by_key ON public.session USING btree (key, serial);


--
-- Name: unit_live; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX unit_live ON public.unit USING btree (id) WHERE ((state = ANY (ARRAY[(1)::bigint, (6)::bigint])) OR (ready_at IS NOT NULL) OR (turn_host IS NOT NULL) OR (draw_at IS NOT NULL));


--
-- Name: volunteer_by_link; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX volunteer_by_link ON public.volunteer USING btree (link) WHERE (link IS NOT NULL);


--
-- Name: volunteer_by_recovery; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX volunteer_by_recovery ON public.volunteer USING btree (recovery) WHERE (recovery IS NOT NULL);


--
-- Name: volunteer_merged; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX volunteer_merged ON public.volunteer USING btree (id) WHERE (merged_into IS NOT NULL);


--
-- PostgreSQL database dump complete
--


